/** The search agrees with a checker that tries every order. */

import { sized } from '../../campaign-size.js';
import { describeComparison } from './comparison.js';

describeComparison(sized(500, 10_000));
