/** The highest trimmed segment of each space. */
import { spaceOf } from '../shared/addresses.js';

export class Watermarks {
  /** Ascending, so each space's entry precedes those of higher spaces. */
  segments: number[] = [];

  covers(segment: number): boolean {
    for (const watermark of this.segments) if (watermark >= segment) return spaceOf(watermark) === spaceOf(segment);
    return false;
  }

  /** Returns false if `segment` was trimmed already. */
  raise(segment: number): boolean {
    if (this.covers(segment)) return false;
    const { segments } = this;
    let at = 0;
    while (at < segments.length && spaceOf(segments[at] as number) < spaceOf(segment)) at++;
    const replaces = at < segments.length && spaceOf(segments[at] as number) === spaceOf(segment);
    segments.splice(at, replaces ? 1 : 0, segment);
    return true;
  }
}
