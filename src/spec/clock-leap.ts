/**
 * After a reboot, a node cannot measure how long it was down, and the machine's date may be wrong. If its protocol
 * tolerates it, the node's clock then *leaps* further ahead than any plausible outage, so that every deadline from
 * before the reboot has passed (docs/nodes.md).
 */

/**
 * The smallest leap, about 25 days. On a node whose clock leaps, two readings that are closer than this are from the
 * same boot. That does not hold for times from different nodes, because the difference of two leaps can have any size.
 */
export const clockLeapMsMin = 2 ** 31;
