/** Campaigns that show nothing. */

/** A campaign that shows nothing: a worker ended, a run did not, or a canary was not reported. */
export class CampaignFailure extends Error {
  override readonly name: string = 'CampaignFailure';
}

/** Canaries that no check reported. */
export class SilentCanaries extends CampaignFailure {
  /** One sentence for each. */
  readonly canaries: readonly string[];

  constructor(canaries: readonly string[]) {
    super(`the self-test of the checkers failed: ${canaries.join(' ')}`);
    this.canaries = canaries;
  }
}
