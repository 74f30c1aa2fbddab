/**
 * Decides at a node's start what becomes of changed code (docs/code-changes.md). A stored build lets it wait for a
 * switch. Otherwise it would run at once, and is refused if it behaves differently from the cluster's.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { systemDisk } from '../../../host/disk.js';
import type { JournalHeader } from '../../../host/journal/index.js';
import type { ControlTransport } from '../../../node/bootstrap/control-channel.js';
import { drawNumber } from '../../../node/bootstrap/draw.js';
import type { Term } from '../../../node/bootstrap/messages.js';
import type { CodeCheck } from '../../../node/environment.js';
import { requestStackSlots } from '../../../node/request-screen.js';
import { consentTo } from '../../../node/service-rollout.js';
import { divergenceIn } from '../../../node/storage/divergence.js';
import { hasIdentity } from '../../../node/storage/identity.js';
import { replayDiffers, symptomIn, withoutBlame } from '../../../node/storage/state-digests.js';
import type { Problem } from '../../../platform/problem.js';
import { type ClusterDescription, clusterIn, type SystemDefinition } from '../../../refinement/definition.js';
import { buildsVersion, type PeerFinding, recordingVersion } from '../../../refinement/service-control.js';
import type { HostTypes } from '../../../refinement/system-types.js';
import { equalValues } from '../../../refinement/values/index.js';
import { editObjection } from '../../../services/edit-check.js';
import type { EndPoint } from '../../../spec/endpoint.js';
import { E } from '../../../spec/prelude.js';
import { storedIdentity } from '../../admin/access/initial-administrators.js';
import { removeOtherBuilds } from '../build-files.js';
import { copiedFile } from '../copied-file.js';
import { type ActiveCode, buildName, unstoredBuild } from '../deployment.js';
import { missingCode, type ServiceCode, serviceCodeOf } from '../service-code.js';
import { BuildGuard } from './build-guard.js';
import { kindOf, type PendingInputs } from './changed-inputs.js';
import { type CodeRecord, readCodeFile, writeCodeFile } from './code-file.js';
import { answerQuery, CodeQuery, packed, type Topic } from './exchange.js';
import type { GuardOptions } from './guard-options.js';
import { requestLayout, withFirstVersion } from './layout.js';
import { LoadedCode } from './loaded-code.js';
import { PeerSurvey } from './peer-survey.js';
import { isOtherMajor, peerRuntimeWarning, runtimeAdvice, runtimeParts } from './runtime.js';
import { sampledCode, unsampled } from './sampled-code.js';

interface GuardParts<T extends HostTypes> {
  readonly definition: SystemDefinition<T>;
  readonly config: ClusterDescription;
  readonly options: GuardOptions;
  readonly transport: Pick<ControlTransport, 'sendAside'>;
  /** The judge's copy. */
  readonly constants: T['constants'];
  /** The user's part of the node's current state. */
  readonly userState: () => unknown;
  /** Stops the node, after a peer that was silent at the start has turned out to run other code. */
  readonly onLateObjection: (why: Problem) => void;
}

/** A running node's reply to a starting node's query about its code. */
interface Description {
  readonly record: CodeRecord;
  readonly activeVersion: number;
  /** For a node that stores builds. */
  readonly active?: ActiveCode | undefined;
  /** Whether its code runs by the rules of release 0.5.0. */
  readonly isFormer: boolean;
  /** The build that executes requests, also if the state names none. */
  readonly executing?: number | undefined;
  readonly runtimeParts: typeof runtimeParts;
  readonly inputs?: PendingInputs | undefined;
}

/** Code to compare with. `origin` completes "the code that". */
type Reference = Pick<Description, 'record' | 'activeVersion' | 'active'> & { readonly origin: string };

type PeerReference = Reference & Description;

/** A starting node has no description yet, and that of a release before 0.7.0 is incomplete. */
const isComplete = (answer: Description | null): answer is Description =>
  answer?.record?.fingerprints !== undefined && answer.runtimeParts !== undefined;

const peersWaitMs = 1500;
const switchPollMs = 200;

/** How often a joining node asks the members before it goes on without their description. */
const joinQueriesMax = 25;

const overridable = (why: string): Problem => ({
  code: 'changedCode',
  message: `${why}. To override this check, use --accept-changed-code`,
});

/** A peer's record, with the samples of the recording that it runs. */
const activeRecord = ({ record, inputs }: Description): CodeRecord => {
  const versions = Object.keys(record.fingerprints);
  const pairs = inputs?.samples?.map((fingerprint, i) => [versions[i], fingerprint]);
  return pairs === undefined ? record : { ...record, fingerprints: Object.fromEntries(pairs) };
};

export class CodeGuard<T extends HostTypes> implements CodeCheck {
  readonly #parts: GuardParts<T>;
  readonly #service: ServiceCode | undefined;
  #builds: BuildGuard | undefined;
  #code: LoadedCode<T['constants']>;
  #stored: CodeRecord | undefined;
  /** Computed from the module that an earlier release ran, because that release stored no record. */
  #inherited: CodeRecord | undefined;
  #peer: PeerReference | undefined;
  #query: CodeQuery<Description> | undefined;
  readonly #survey: PeerSurvey<Description, PeerFinding>;
  readonly #warnings = new Set<string>();
  /** The records from another major version of Node.js whose build gives the same results on this one. */
  readonly #reproduced = new Set<CodeRecord>();
  /** Whether the changed inputs give the results that a peer has, and the earlier ones did not. */
  #isCorrection = false;
  /** Unlike `#peer`, it is also set if the node's own record is enough to judge its code. */
  #informant: Description | undefined;
  /** Set while the node waits for a switch to its build. Answers the members' announcements. */
  #consent: ((announcement: Uint8Array) => Uint8Array | undefined) | undefined;
  #header: JournalHeader | undefined;
  #record: CodeRecord | undefined;
  /** Set once the node runs. */
  #layout: Uint8Array | undefined;
  #description: readonly [active: string, bytes: Uint8Array] | undefined;
  #isClosed = false;

  constructor(parts: GuardParts<T>) {
    this.#parts = parts;
    this.#survey = new PeerSurvey(parts.transport);
    const { userCode = {} } = parts.definition;
    this.#service = serviceCodeOf(userCode.machineOf?.(parts.constants));
    this.#code = new LoadedCode(userCode, parts.constants, unsampled);
  }

  /** Reads the stored record, and asks the peers if that is not enough. `Left`: why the node cannot start. */
  async prepare(mayRejoin: boolean): Promise<E.Either<string, void>> {
    const { dataDir } = this.#parts.options;
    const stored = dataDir === undefined ? E.right(undefined) : readCodeFile(dataDir);
    if (E.isLeft(stored)) return stored;
    // What a replica recorded before it diverged may include the cause, such as a forced build. Its peers decide now.
    const hasDiverged = dataDir !== undefined && divergenceIn(systemDisk, dataDir, true) !== undefined;
    this.#stored = hasDiverged ? undefined : stored.right;
    const deployment = this.#service?.deployment;
    if (hasDiverged && deployment) deployment.record = { ...deployment.record, standIns: {} };
    if (deployment && dataDir !== undefined) {
      const copied = copiedFile(dataDir, (message) => this.#parts.options.onCodeUnchecked?.(message));
      if (E.isLeft(copied)) return copied;
      deployment.copied = copied.right;
    }
    this.#chooseBuild();
    await this.#loadSamples();
    const hasData = dataDir !== undefined && hasIdentity(systemDisk, dataDir);
    // The cluster may have switched to a version, or to a build that is being rolled back, while this node was down.
    const mayBeBehind = !this.#stored || this.#code.hasNewVersion(this.#stored) || Boolean(deployment?.unloaded.size);
    const { runtime = process.versions.node } = this.#stored ?? {};
    const hasChanged = Boolean(this.#builds?.changes.length) || runtime !== process.versions.node;
    if ((mayRejoin || hasData) && (mayBeBehind || hasChanged)) await this.#askPeers();
    this.#informant = this.#peer;
    if (!mayBeBehind) {
      this.#query?.stop();
      this.#peer = undefined;
    }
    if (this.#service === undefined) return E.right(undefined);
    const loaded = await this.#loadEarlierBuilds(this.#service, hasData);
    if (E.isLeft(loaded)) return loaded;
    for (const record of [this.#stored, this.#peer?.record])
      if (record && isOtherMajor(record) && (await this.#builds?.reproduces(record))) this.#reproduced.add(record);
    if (!this.#stored) await this.#awaitSwitch(this.#service);
    else if (this.#parts.options.acceptChangedCode !== true) await this.#keepInputs(this.#service);
    this.#service.deployment.peerSwitches = this.#peer?.active?.switches ?? 0;
    return E.right(undefined);
  }

  /** `terms` after `prepare`, in which a peer may have named a first version that this code has retired. */
  settledTerms(terms: readonly Term[]): readonly Term[] {
    const agreed = this.#parts.definition.agreed(this.#parts.constants);
    return terms.map((term) => ({ ...term, value: agreed[term.name] ?? term.value }));
  }

  /**
   * `header`, with the module that replays its WAL. That is the configured one, wherever the code was before. A WAL of
   * an earlier release has no digests that would show an edit, so it keeps its own module while that still loads.
   */
  async replayHeader(header: JournalHeader): Promise<JournalHeader> {
    const { definition, config, constants } = this.#parts;
    const configured = { ...header, application: config.application ?? null };
    this.#header = header;
    if (header.hasStateDigests === true || header.application === configured.application) return configured;
    const judge = await definition.constantsFor(clusterIn(header), 'judge');
    if (E.isLeft(judge) || !equalValues(definition.agreed(judge.right), definition.agreed(constants)))
      return configured;
    const { userCode = {} } = definition;
    const sampled = this.#stored ? undefined : await sampledCode(userCode, judge.right, header.application ?? '');
    if (sampled !== undefined && E.isRight(sampled))
      this.#inherited = new LoadedCode(userCode, judge.right, sampled.right).record([]);
    return header;
  }

  admit(isAlone: boolean, lastStep: number): E.Either<Problem, void> {
    const record = this.#stored ?? this.#inherited;
    const [service, active] = [this.#service, this.#active];
    const own = record && { record, activeVersion: this.#activeVersion, active, origin: 'wrote its data directory' };
    if (service?.hasRetired)
      this.#code.requests =
        active?.earlier && !service.deployment.awaitsTransfer(active)
          ? requestLayout(service.definitionFor(active), undefined)
          : {};
    const isForced = this.#parts.options.acceptChangedCode === true;
    if (service !== undefined && active !== undefined) this.#start(service, active, isForced);
    const { definition, constants, userState } = this.#parts;
    const misfit = service && editObjection(definition.userCode?.machineOf?.(constants), userState());
    if (misfit !== undefined) return E.left(misfit);
    const { hasStateDigests = false, firstStep = Infinity } = this.#header ?? {};
    // A lone node has no peer to diverge from, and its data is intact if no step was replayed unchecked.
    const mayChange = isAlone && (hasStateDigests || lastStep < firstStep || this.#inherited !== undefined);
    const objection = (own && this.#objectionTo(own, mayChange)) ?? (this.#peer && this.#objectionToPeer(this.#peer));
    const doubt = active && !mayChange && !isForced && this.#builds?.objection(active);
    // Samples only show that an edit would take effect at once. An open build's reason says why it would.
    const isOpen = active && service?.store?.open.has(service.deployment.executing(active));
    if (doubt && (isOpen || objection === undefined)) return E.left(overridable(doubt));
    if (objection !== undefined) return E.left(objection);
    this.#record = this.#code.record([record, this.#peer?.record].filter((one) => one !== undefined));
    return E.right(undefined);
  }

  /** Adds what the samples show to the refusal of a WAL, which cannot name a request that no longer parses. */
  explain(why: Problem): Problem {
    const symptom = symptomIn(why);
    if (symptom === undefined) return why;
    const change = this.#stored && this.#code.changeFrom(this.#stored, 0);
    const input = this.#builds?.changes[0];
    const unloadable = [...(this.#service?.store?.open.values() ?? [])].find(({ text }) => text === '');
    const found =
      (unloadable === undefined ? '' : `The stored build could not replay it, because ${unloadable.why}. `) +
      (change === undefined ? '' : `Compared with the earlier code, ${change.words}. `) +
      (input === undefined ? '' : `Since the last start, ${input} has changed. `);
    const evidence = found + (this.#stored ? runtimeAdvice(this.#stored) : '');
    const id = this.#service?.configured.id ?? unstoredBuild;
    const isUnchanged = evidence === '' && id !== unstoredBuild && this.#stored?.deployment?.recent.at(-1) === id;
    return isUnchanged ? withoutBlame(symptom, buildName(id)) : replayDiffers(symptom, evidence);
  }

  /** The members may have been down or starting during `prepare`, or have ignored this node until `member add`. */
  beforeJoin(join: () => void): void {
    const service = this.#service;
    if (service === undefined || !this.#isNewcomer || (this.#peer && !this.#lacksBuildOf(this.#peer))) join();
    else void this.#reviewMembers(service).then(join);
  }

  commit(): E.Either<Problem, void> {
    const [{ dataDir, journal, me }, service] = [this.#parts.options, this.#service];
    const requests = service?.hasRetired ? this.#record?.requests : this.#code.requests;
    this.#layout = packed(withFirstVersion(requests ?? {}, service?.firstVersion));
    if (this.#record !== undefined && service?.deployment.own !== undefined)
      this.#record = { ...this.#record, deployment: service.deployment.record, firstVersion: service.firstVersion };
    // Of two nodes that start together, the later one gets an answer, and warns of another Node.js.
    this.#survey.findings([...this.#peerIds.keys()], 'start', (peer, source) => {
      if (isComplete(peer)) this.#warnAbout(peer, source);
      return {};
    });
    if (dataDir === undefined || this.#record === undefined) return E.right(undefined);
    // In this order, a crash leaves no record that names a missing build.
    const kept = this.#builds?.store() ?? E.right(undefined);
    const written =
      E.isLeft(kept) || equalValues(this.#record, this.#stored) ? kept : writeCodeFile(dataDir, this.#record);
    if (E.isLeft(written) || service === undefined) return written;
    const id = this.#parts.config.nodes.find(({ address }) => address === me)?.id ?? me;
    const copied = (journal && this.#builds?.storeForAudit(journal, id, this.#record)) || written;
    return E.isLeft(copied) ? copied : removeOtherBuilds(dataDir, service.deployment.needed);
  }

  /** Takes a message of the bootstrap's channel; `false` if it is not about code. */
  receive(source: EndPoint, bytes: Uint8Array): boolean {
    const consent = this.#consent?.(bytes);
    if (consent !== undefined) this.#parts.transport.sendAside(source, consent);
    const isQuery = answerQuery(this.#parts.transport, source, bytes, (topic) => this.#describe(topic));
    return isQuery || [this.#query, this.#survey].map((one) => one?.receive(source, bytes)).includes(true);
  }

  close(): void {
    this.#isClosed = true;
    this.#query?.stop();
    this.#survey.stop();
  }

  get #peerIds(): ReadonlyMap<EndPoint, string> {
    const { config, options } = this.#parts;
    return new Map(config.nodes.flatMap(({ address, id }) => (address === options.me ? [] : [[address, id] as const])));
  }

  /** Whether the node stores builds, has never run, and is not forced to accept the configured code. */
  get #isNewcomer(): boolean {
    const isForced = this.#parts.options.acceptChangedCode === true;
    return this.#builds !== undefined && !this.#stored && this.#layout === undefined && !isForced;
  }

  get #active(): ActiveCode | undefined {
    if (this.#service === undefined) return undefined;
    const { version, build, switches, earlier, isExact } = this.#service.activeIn(this.#parts.userState());
    return { version, build, switches, earlier, isExact };
  }

  /** Whether the configured text executes requests as the build that an earlier release made of it. */
  get #runsFormerRules(): boolean {
    const service = this.#service;
    const active = this.#active;
    if (service === undefined || active === undefined || missingCode(() => service.buildFor(active))) return false;
    return service.store?.formerIds.has(service.buildFor(active).id) === true;
  }

  get #activeVersion(): number {
    const { definition, constants, userState } = this.#parts;
    return definition.userCode?.machineOf?.(constants)?.activeVersion?.(userState()) ?? 0;
  }

  async #loadSamples(): Promise<void> {
    const { definition, config, options, constants } = this.#parts;
    const { userCode = {} } = definition;
    // In memory, only an application must be pure. Handlers need a copy of their service for the quota anyway.
    const isPure = options.dataDir !== undefined || config.application !== undefined;
    if (!isPure && userCode.api === undefined) return;
    const recorded = await this.#builds?.record(this.#stored, (copies) => new LoadedCode(userCode, constants, copies));
    if (recorded !== undefined) {
      this.#code = recorded;
      return;
    }
    const sampled = await sampledCode(userCode, constants, config.application);
    if (E.isRight(sampled)) this.#code = new LoadedCode(userCode, constants, isPure ? sampled.right : unsampled);
    else
      options.onCodeUnchecked?.(
        `The node runs no sample requests on your code, because ${sampled.left}. It cannot tell at its start whether the code gives other results than before.`,
      );
  }

  #chooseBuild(): void {
    const {
      dataDir,
      holdVersion = Infinity,
      acceptChangedCode,
      switchWithMajority,
      onCodeUnchecked,
    } = this.#parts.options;
    if (this.#service === undefined || (holdVersion < buildsVersion && !this.#stored?.deployment)) return;
    const { deployment, configured } = this.#service;
    const { id, origin } = configured;
    if (dataDir !== undefined && origin !== undefined)
      this.#builds = new BuildGuard(this.#service, origin, dataDir, (message) => onCodeUnchecked?.(message));
    // A switch needs the same ID from every member, and members of release 0.8.0 propose this one under such a hold.
    const own = holdVersion < recordingVersion ? (origin?.former?.id ?? id) : id;
    deployment.own = this.#builds === undefined ? unstoredBuild : own;
    if (this.#builds !== undefined && acceptChangedCode !== true)
      deployment.compare = (peers, round) => this.#compare(peers, round);
    deployment.onNeedsLeader = (needsLeader) => void Object.assign(deployment, { needsLeader });
    deployment.isLenient = acceptChangedCode === true;
    deployment.isMajorityEnough = acceptChangedCode === true || switchWithMajority === true;
  }

  /** Loads what the node's files alone did not show to be needed. `Left`: why the node cannot start. */
  async #loadEarlierBuilds(service: ServiceCode, hasData: boolean): Promise<E.Either<string, void>> {
    const { holdVersion = Infinity, join = false } = this.#parts.options;
    const { store, deployment, configured } = service;
    const peer = this.#peer;
    await store?.loadPending(peer?.active?.build ?? unstoredBuild);
    const former = configured.origin?.former?.id;
    if (store === undefined || former === undefined) return E.right(undefined);
    const isFormerAtPeer = peer && (peer.isFormer || peer.active?.build === former);
    const isFormer = this.#stored?.deployment
      ? this.#stored.sampler === undefined
      : (isFormerAtPeer ?? (hasData || join));
    if (!isFormer && holdVersion >= recordingVersion && store.formerIds.size === 0) return E.right(undefined);
    if (this.#builds !== undefined) deployment.unnamed = former;
    return store.loadFormer();
  }

  async #keepInputs({ configured }: ServiceCode): Promise<void> {
    const [builds, record] = [this.#builds, this.#informant?.record];
    await builds?.keepInputs();
    if (!builds?.changes.length || record?.deployment?.recent.at(-1) !== configured.id) return;
    const samples = Object.values(record.fingerprints);
    this.#isCorrection = this.#code.disagreement(record) === undefined && (await builds.wasOtherThan(samples));
  }

  /** Settles which build executes requests from now on. */
  #start({ deployment, store, configured }: ServiceCode, active: ActiveCode, isForced: boolean): void {
    const { active: ofPeer, record } = this.#informant ?? {};
    const ahead = ofPeer && (ofPeer.switches ?? 0) - (active.switches ?? 0);
    const before = record?.deployment?.standIns[(ofPeer?.switches ?? 0) - 1] ?? configured.id;
    // The node has missed a switch to its build. Unless that one changed inputs, the others have the earlier ones.
    if (ahead && ahead > 0 && ofPeer.build === configured.id && !this.#isCorrection)
      if (before === configured.id || record?.deployment?.recent.includes(before)) deployment.executing(ofPeer);
    // With the wrong inputs, this node would differ from the others until a switch that they have no reason to make.
    const corrects = this.#isCorrection && (ahead === 0 || !active.switches) && deployment.runsEarlierInputs(active);
    deployment.start(active, corrects || (isForced && !this.#runsSameText(active)));
    store?.admit(deployment.executing(active));
    deployment.changedInputs = this.#builds?.pendingInputs(active)?.changes ?? [];
  }

  #warnAbout({ record, runtimeParts: parts }: Description, peer: EndPoint): void {
    const warning = peerRuntimeWarning(this.#peerIds.get(peer) ?? peer, record, parts);
    if (warning === undefined || this.#warnings.has(warning)) return;
    this.#warnings.add(warning);
    this.#parts.options.onCodeUnchecked?.(warning);
  }

  /** Compares this node's pending build with the same build on each peer. */
  #compare(peers: readonly EndPoint[], round: string): ReadonlyMap<EndPoint, PeerFinding> {
    const findings = this.#survey.findings(peers, round, (peer, source) => {
      // A node that joins only after the switch has no description yet, and checks itself then.
      if (!isComplete(peer)) return {};
      this.#warnAbout(peer, source);
      const words = this.#code.disagreement(peer.record, this.#record);
      // An older, unrelated change on the peer must not count as the one that is being deployed.
      const latest = this.#builds?.changes.filter((one) => this.#service?.deployment.changedInputs.includes(one));
      return {
        difference: words === undefined || this.#mayBeSampler(peer.record) ? undefined : words,
        lacksChange: latest?.some((input) => peer.inputs?.kinds.includes(kindOf(input)) === false),
      };
    });
    const differences = [...findings.values()].flatMap(({ difference }) => difference ?? []);
    const [service, active] = [this.#service, this.#active];
    // A new cluster runs its first build without waiting for the switch.
    const isRunning = active && active.build === undefined && service?.buildFor(active) === service?.configured;
    if (isRunning && 2 * differences.length > peers.length + 1)
      this.#parts.onLateObjection(
        `its code gives other results than on most members: ${differences[0]}. Give it the same files, environment variables and Node.js`,
      );
    return findings;
  }

  /** Whether the active build is the configured text, under the ID that an earlier release gave it. */
  #runsSameText(active: ActiveCode): boolean {
    return this.#service?.store?.formerIds.has(this.#service.deployment.executing(active)) === true;
  }

  #describe(topic: Topic): Uint8Array | undefined {
    if (topic === 'layout') return this.#layout;
    if (this.#layout === undefined) return packed(null);
    const [active, deployment] = [this.#active, this.#service?.deployment];
    const executing = active && deployment?.originalOf(deployment.executing(active));
    const now = { activeVersion: this.#activeVersion, active, isFormer: this.#runsFormerRules, executing };
    const key = JSON.stringify(now);
    if (this.#description?.[0] !== key) {
      const pending = now.active && this.#builds?.pendingInputs(now.active);
      const inputs = pending && { kinds: pending.kinds, samples: pending.samples };
      this.#description = [key, packed({ record: this.#record, ...now, runtimeParts, inputs })];
    }
    return this.#description[1];
  }

  /** Whether a difference from the reference's samples is an edit that takes effect only at a switch. */
  #awaitsSwitch({ record, active }: Reference): boolean {
    const [service, last] = [this.#service, record.deployment?.recent.at(-1)];
    if (service === undefined || last === undefined || this.#parts.options.acceptChangedCode === true) return false;
    const { configured, stored, store } = service;
    const own = this.#active;
    const isOpen = own === undefined || store?.open.has(service.deployment.executing(own));
    if (!isOpen && this.#builds?.defersInputs(own) && !isOtherMajor(record)) return true;
    const executing = record.deployment?.standIns[active?.switches ?? 0] ?? active?.build ?? last;
    const isConfigured = (id: number): boolean => id === configured.id || store?.formerIds.has(id) === true;
    const isKept = isConfigured(executing) || (stored.has(executing) && !store?.open.has(executing));
    // Another Node.js, like another time zone under the same build, can change the stored build's results too.
    return isKept && !isConfigured(last) && (!isOtherMajor(record) || this.#reproduced.has(record));
  }

  /** Whether a difference from the samples of `record` may come from how they were taken, and not from the code. */
  #mayBeSampler(record: CodeRecord): boolean {
    const last = record.deployment?.recent.at(-1) ?? unstoredBuild;
    const { id, origin } = this.#service?.configured ?? {};
    const isSameText = last === id || last === origin?.former?.id || this.#service?.store?.formerIds.has(last) === true;
    const isUpgrade = record.sampler === undefined && last !== unstoredBuild && isSameText;
    return !isOtherMajor(record) && (isUpgrade || this.#code.maySampleDifferently(record));
  }

  #objectionToPeer(peer: PeerReference): Problem | undefined {
    const [service, { active, record }] = [this.#service, peer];
    const unnamed = this.#unnamedBuildOf(peer);
    if (unnamed !== undefined)
      return `${peer.origin} build ${buildName(unnamed)}, but the configured code is build ${buildName(service?.configured.id ?? unstoredBuild)}. Use the code of that build first, and deploy other code afterwards (docs/code-changes.md)`;
    if (service === undefined || active === undefined || (active.build === undefined && !service.hasRetired))
      return this.#objectionTo(peer, false);
    if ((record.firstVersion ?? Infinity) < service.firstVersion)
      return `its code lacks version ${record.firstVersion}, and no member answered in time to confirm that it is retired. Run ironkeel member add first, and then start the node with an empty data directory`;
    if (this.#parts.options.acceptChangedCode === true) service.deployment.force(active);
    return missingCode(() => service.definitionFor(active)) ?? this.#objectionTo(peer, false);
  }

  #objectionTo(reference: Reference, mayChange: boolean): Problem | undefined {
    const { record, activeVersion, origin } = reference;
    const { acceptChangedCode, onCodeChanged, onCodeUnchecked } = this.#parts.options;
    const change = this.#code.changeFrom(record, activeVersion);
    if (change === undefined || (!change.misleadsClients && this.#awaitsSwitch(reference))) return undefined;
    const finding = `code differs from the code that ${origin}, under the same version: ${change.words}`;
    if (!change.misleadsClients && this.#mayBeSampler(record)) {
      onCodeUnchecked?.(
        `The node cannot compare its code with the code that ${origin}, whose samples ran on another kind of copy: ${change.words}. If you have not edited the code, this is harmless.`,
      );
      return undefined;
    }
    const input = this.#builds?.changes[0];
    const advice = (input === undefined ? '' : `Since the last start, ${input} has changed. `) + change.advice;
    if (acceptChangedCode !== true && (change.misleadsClients || !mayChange))
      return overridable(`its ${finding}. ${advice}`);
    onCodeChanged?.(`The node's ${finding}.`);
    return undefined;
  }

  /**
   * The peer's build, if its state names none and this node would run another in its place. That happens in a new or
   * restored cluster before its first switch, where a newcomer would execute the earlier requests with its own code.
   */
  #unnamedBuildOf({ active, executing }: Description): number | undefined {
    // Under earlier protocol versions, the switch may never come.
    if (!this.#isNewcomer || active?.isExact !== true || active.build !== undefined) return undefined;
    const { id, origin } = this.#service?.configured ?? {};
    return [unstoredBuild, id, origin?.former?.id].includes(executing) ? undefined : executing;
  }

  #lacksBuildOf(peer: Description): boolean {
    const { active } = peer;
    return active !== undefined && (this.#service?.lacks(active) === true || this.#unnamedBuildOf(peer) !== undefined);
  }

  /** Whether a peer runs a build that this node lacks, and is about to switch to this node's. */
  #isDeploying(peer: Description | undefined): boolean {
    if (peer === undefined || !this.#lacksBuildOf(peer)) return false;
    return peer.record.deployment?.recent.at(-1) === this.#service?.deployment.own;
  }

  /** A member that is replaced during a deployment has only the new build, and the switch waits for that member. */
  async #awaitSwitch(service: ServiceCode): Promise<void> {
    if (!this.#isDeploying(this.#peer)) return;
    const { id, latest } = service.configured;
    const own = { run: drawNumber(), stackSlots: requestStackSlots() };
    this.#parts.options.onAwaitingSwitch?.(
      `The cluster has not switched to this node's build ${buildName(id)} yet. The node joins once all other members have that build (see ironkeel status). To join now, start it with the active build.`,
    );
    while (this.#peer?.active !== undefined && this.#isDeploying(this.#peer) && !this.#isClosed) {
      const fingerprint = service.fingerprint(this.#peer.active);
      this.#consent = (bytes) => consentTo(bytes, own, latest.version, fingerprint);
      await this.#askAgain();
    }
    this.#consent = undefined;
  }

  /** Makes up for the steps of `prepare` and `admit` that need a peer's description. */
  async #reviewMembers(service: ServiceCode): Promise<void> {
    // That description may be old, and a switch may have happened since.
    this.#peer = undefined;
    for (let i = 0; i < joinQueriesMax && !this.#peer && !this.#isClosed; i++) await this.#askAgain();
    await this.#awaitSwitch(service);
    const [peer, active] = [this.#peer as PeerReference | undefined, this.#active];
    if (peer === undefined || active === undefined || this.#isClosed) return;
    const objection = this.#lacksBuildOf(peer) ? this.#objectionToPeer(peer) : undefined;
    if (objection !== undefined) this.#parts.onLateObjection(objection);
    service.deployment.peerSwitches = peer.active?.switches ?? 0;
    // Without an answer, this node has assumed that the members run their unnamed build as release 0.5.0 did.
    const hasMisjudged = !peer.isFormer && peer.active?.build === undefined && this.#runsFormerRules;
    service.deployment.start(active, hasMisjudged);
  }

  async #askAgain(): Promise<void> {
    this.#query?.stop();
    await sleep(switchPollMs);
    if (!this.#isClosed) await this.#askPeers();
  }

  async #askPeers(): Promise<void> {
    const { options, transport, onLateObjection } = this.#parts;
    const peers = this.#peerIds;
    if (peers.size === 0) return;
    let isWaiting = true;
    let hasDeployingPeer = false;
    await new Promise<void>((resolve) => {
      setTimeout(resolve, peersWaitMs).unref();
      this.#query = new CodeQuery<Description>(transport, [...peers.keys()], 'record', (answer, source) => {
        if (isComplete(answer)) {
          // Around a switch, another peer may already have this node's build.
          const isFinal = !isWaiting || !this.#lacksBuildOf(answer);
          if (isFinal) this.#query?.stop();
          this.#warnAbout(answer, source);
          if (isFinal || !hasDeployingPeer)
            this.#peer = { ...answer, record: activeRecord(answer), origin: `node ${peers.get(source)} runs` };
          hasDeployingPeer ||= this.#isDeploying(answer);
          if (isWaiting && this.#service) this.#service.deployment.firstVersion ??= answer.record.firstVersion;
          // The members may be about to switch to this node's build, which `beforeJoin` finds out.
          const isDeferred = this.#isNewcomer && this.#lacksBuildOf(answer);
          const objection = isDeferred ? undefined : this.#record && this.#peer && this.#objectionToPeer(this.#peer);
          if (objection !== undefined) onLateObjection(objection);
        }
        if (this.#query?.isOver) resolve();
      });
    });
    isWaiting = false;
    // With keys, the members answer a joining node only after `member add`.
    const mayJoin = options.autoJoin === true && storedIdentity(options.dataDir)?.birth == null;
    if (options.join !== true && !mayJoin) this.#query?.stop();
  }
}
