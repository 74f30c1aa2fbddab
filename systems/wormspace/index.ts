/** WormSpace: write-once registers. README.md says what it promises. */
export * from './public/shared.js';
export * from './public/spec.js';
export * from './public/system.js';
