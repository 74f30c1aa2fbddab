/** Errors that leave a campaign without a verdict. */

/** The campaign has no verdict: a worker died, a run threw, or a checker self-test failed. */
export class CampaignFailure extends Error {
  override readonly name: string = 'CampaignFailure';
}

/** The checks missed bugs that their self-tests injected. */
export class SilentCanaries extends CampaignFailure {
  /** One sentence per missed bug. */
  readonly canaries: readonly string[];

  constructor(canaries: readonly string[]) {
    super(`the self-test of the checkers failed: ${canaries.join(' ')}`);
    this.canaries = canaries;
  }
}
