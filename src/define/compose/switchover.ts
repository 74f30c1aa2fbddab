/** The switch of protocol versions inside a transformer, on which quotas and confirmed results depend. */
import type { Codec } from '../../network/codec/codec.js';
import type { Switchover } from '../../refinement/definition.js';
import type { RunningService } from '../../refinement/running-service.js';
import type { ResultAccess, VerdictInputs } from '../../refinement/service-results.js';
import { E } from '../../spec/prelude.js';
import { type Envelope, innerPacket } from './envelope.js';
import type { Wrapped } from './protocol.js';

/** An envelope, and the number that a message has in it, if it keeps one. */
export interface NumberedEnvelope<M, OM> extends Envelope<M, OM> {
  readonly numberOf?: (message: OM) => number;
}

/** The codecs of a transformer's messages and of its inner system's. */
interface Codecs<M, OM> {
  readonly inner: Codec<M>;
  readonly outer: Codec<OM>;
}

/** `service`, whose replacement of a request keeps the request's number. */
export const liftedService = <M, OM>(
  service: RunningService<M> | undefined,
  { wrap, unwrap, numberOf }: NumberedEnvelope<M, OM>,
): RunningService<OM> | undefined =>
  service && {
    ...service,
    screen: (outer, rehearser) => {
      const packet = innerPacket(unwrap, outer);
      const screened = packet && service.screen(packet, rehearser);
      return screened && { ...screened, message: wrap(screened.message, numberOf?.(outer.message) ?? 0) };
    },
  };

const liftedVerdicts = <M, OM>(inputs: VerdictInputs<M>, wrap: (message: M) => OM): VerdictInputs<OM> => ({
  release: (position) => wrap(inputs.release(position)),
  abstain: (position) => wrap(inputs.abstain(position)),
  rollBack: (rollback) => wrap(inputs.rollBack(rollback)),
});

const liftedResults = <S, M, OM>(
  access: ResultAccess<S, M>,
  { wrap, unwrap }: Envelope<M, OM>,
  codecs: Codecs<M, OM>,
): ResultAccess<Wrapped<S>, OM> => ({
  settings: access.settings,
  inState: ({ inner }) => access.inState(inner),
  inHost: (host) => access.inHost((host as Partial<Wrapped<unknown>>).inner ?? host),
  resultIn: (bytes) => {
    const outer = codecs.outer.decode(bytes);
    const message = E.isRight(outer) ? unwrap(outer.right) : undefined;
    return message === undefined ? undefined : access.resultIn(codecs.inner.encode(message));
  },
  guarded: (outer) => {
    const message = unwrap(outer);
    return message === undefined ? undefined : access.guarded(message);
  },
  input: (isOn) => wrap(access.input(isOn), 0),
  verdicts: access.verdicts && liftedVerdicts(access.verdicts, (message) => wrap(message, 0)),
  administrators: access.administrators,
});

/** The inner system's switchover for the outer states and messages. A layer must deliver every input of the runtime. */
export const liftedSwitchover = <S, M, OM>(
  { message, active, skipsVersions, quota, results, runningService }: Switchover<S, M>,
  envelope: NumberedEnvelope<M, OM>,
  codecs: Codecs<M, OM>,
): Switchover<Wrapped<S>, OM> => ({
  message: (version) => envelope.wrap(message(version), 0),
  active: ({ inner }) => active(inner),
  ...(skipsVersions && { skipsVersions }),
  ...(quota && { quota: { ...quota, message: (limitBytes) => envelope.wrap(quota.message(limitBytes), 0) } }),
  ...(results && { results: liftedResults(results, envelope, codecs) }),
  ...(runningService && { runningService: ({ inner }) => liftedService(runningService(inner), envelope) }),
});
