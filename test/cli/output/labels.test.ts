import { expect, it } from 'vitest';
import { bootstrapModel } from '../../../src/checks/bootstrap/model.js';
import { faultLabel, goalLabel, modelLabel } from '../../../src/cli/output/labels.js';
import { serviceGoals } from '../../../src/replication/checks/simulation/goals.js';

it('labels built-in goals and models, and leaves other names unchanged', () => {
  expect(serviceGoals.map(goalLabel)).toContain('idle session evicted');
  expect(goalLabel('inner.move taken back')).toBe('inner.move cancelled');
  expect(goalLabel('constructor')).toBe('constructor');
  expect(['redirect', 'reply gone'].map(goalLabel)).toEqual(['redirect', 'cached reply evicted']);
  expect(modelLabel(bootstrapModel(3, 2).name)).toBe('the bootstrap of 3 members that lose their state 2 times');
});

it('a fault with an unclear name is printed with its meaning, after the name that --faults takes', () => {
  expect(['loss', 'stranger', 'forget'].map(faultLabel)).toEqual([
    'loss',
    'stranger (unauthorized sender)',
    'forget (state loss)',
  ]);
});
