// Outside strict mode, JavaScript ignores this write if the array is frozen.
exports.sum = (numbers) => {
  const sum = numbers.reduce((all, number) => all + number, 0);
  numbers.lastSum = sum;
  return sum;
};
