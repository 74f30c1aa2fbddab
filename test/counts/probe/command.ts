/** A preload that counts the calls of a whole command. */
import { order, reportCalls, startCounting } from './meter.ts';
import { useCountingClock } from './virtual-time.ts';

useCountingClock();
startCounting();
process.on('exit', () => reportCalls(order.name));
