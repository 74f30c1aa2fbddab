import { itUpgrades } from './rolling.js';

itUpgrades(200, 8);
