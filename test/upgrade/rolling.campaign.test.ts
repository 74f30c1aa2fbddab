import { itUpgrades } from './rolling.js';

itUpgrades(20_000, 96);
