const { readFileSync } = require('node:fs');
const { join } = require('node:path');

const lines = readFileSync(join(__dirname, 'rates.txt'), 'utf8').trim().split('\n');
const rates = Object.fromEntries(lines.map((line) => line.split(' ')));

exports.gross = (net, rate) => net + Math.floor((net * Number(rates[rate])) / 100);
