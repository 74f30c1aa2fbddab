import { it } from 'vitest';
import { expectToSurviveDiskLosses } from './disk-losses.js';

it('replicas whose disks are rolled back or truncated rejoin, and nothing is lost', () =>
  expectToSurviveDiskLosses(3, 3, 800));
