import { itUpgrades } from './rolling.js';

itUpgrades(400, 8);
