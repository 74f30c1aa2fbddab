/**
 * After a reboot, a node cannot measure how long it was down, and the machine's date may be wrong. If its protocol
 * tolerates it, the node's clock then *leaps* further ahead than any plausible outage, so that every deadline from
 * before the reboot has passed. The protocol recognizes a leap by its size, and keeps it out of TTLs (docs/clocks.md).
 */

/** The smallest leap, about 25 days. */
export const clockLeapMsMin = 2 ** 31;
