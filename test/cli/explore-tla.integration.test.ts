/** `ironkeel explore FILE.tla`: exit codes, workers, checkpoints, random walks and trace files. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Bench, type Ended, lastJson } from './command-line.js';

/** Each of three workers may collect any subset of the jobs, so there are 2^(3 * Jobs) states. */
const collect = String.raw`EXTENDS Naturals, FiniteSets, Jobs
CONSTANT Workers
VARIABLE done
Init == done = [w \in Workers |-> {}]
Finish(w, j) == done' = [done EXCEPT ![w] = @ \cup {[job |-> j, note |-> <<"ok">>]}]
Next == \E w \in Workers, j \in 1..Jobs : Finish(w, j)
Spec == Init /\ [][Next]_done /\ WF_done(Next)
Few == \A w \in Workers : Cardinality(done[w]) < 3
Broken == \A w \in Workers : Cardinality(done[w]) < 2 \/ done[0] = {}
Ends == <>(\A w \in Workers : Cardinality(done[w]) = Jobs)
Endless == done \in {n \in 1..4000000 : \E m \in 1..4000000 : m + n < 0}
Talks == Say("started") /\ Endless`;

describe('ironkeel explore FILE.tla', { timeout: 120_000 }, () => {
  let bench: Bench;
  const path = (name: string): string => join(bench.folder, name);

  const argumentsFor = (config: string): string[] => {
    mkdirSync(path('library'), { recursive: true });
    writeFileSync(
      path('library/Jobs.tla'),
      '---- MODULE Jobs ----\nEXTENDS TLC\nCONSTANT Jobs\nSay(text) == PrintT(text)\n====',
    );
    writeFileSync(path('Collect.tla'), `---- MODULE Collect ----\n${collect}\n====`);
    writeFileSync(path('Collect.cfg'), `CONSTANTS Workers = {a, b, c} Jobs = 4\n${config}`);
    return ['explore', path('Collect.tla'), '--library', path('library'), '--json'];
  };
  const run = (config: string, ...more: string[]): Promise<Ended> => bench.run(...argumentsFor(config), ...more);

  beforeEach(() => {
    bench = new Bench();
  });
  afterEach(() => bench.clean());

  it('takes --no-deadlock, --workers auto and --dot, and warns of a vacuous property', async () => {
    const body = String.raw`VARIABLE x
Spec == x = 0 /\ [][x = 0 /\ x' = 1]_x
Live == x = 2 ~> x = 3`;
    writeFileSync(path('Once.tla'), `---- MODULE Once ----\n${body}\n====`);
    writeFileSync(path('Once.cfg'), 'SPECIFICATION Spec PROPERTY Live');
    const flags = ['--no-deadlock', '--workers', 'auto', '--dot', path('graph.dot')];
    const { code, stderr } = await bench.run('explore', path('Once.tla'), ...flags);
    expect([code, stderr]).toEqual([0, expect.stringContaining('warning: the property Live holds vacuously')]);
    expect(readFileSync(path('graph.dot'), 'utf8')).toContain('0 -> 1');
  });

  it('counts the same states on two threads, and checks liveness', async () => {
    const { code, stdout } = await run('SPECIFICATION Spec PROPERTY Ends', '--workers', '2');
    expect([code, lastJson(stdout)]).toMatchObject([0, { distinct: 4_096, complete: true, workers: 2 }]);
  });

  it.each(['1', '2'])('stops at a limit, and resumes from the checkpoint with %s workers', async (workers) => {
    const first = await run('SPECIFICATION Spec', '--max-states', '1000', '--checkpoint', path('saved'));
    expect([first.code, lastJson(first.stdout)]).toMatchObject([4, { stopped: 'states' }]);
    const second = await run('SPECIFICATION Spec', '--resume', path('saved'), '--workers', workers);
    expect([second.code, lastJson(second.stdout)]).toMatchObject([0, { distinct: 4_096 }]);
  });

  it('exits with 1 at a violation, and writes its trace as ITF', async () => {
    const { code, stdout } = await run('SPECIFICATION Spec INVARIANT Few', '--traces', path('traces'));
    expect(code).toBe(1);
    expect(stdout).toMatch(
      /VIOLATION: the invariant Few is violated.*\n.*this part is false for w = a\n.*\n.*\nState 1: initial state\n {2}\/\\ done = \(a :> \{\} @@ b/,
    );
    expect(stdout).toMatch(/State 4: Finish\(a, 3\) at .*Collect\.tla:6:1/);
    const { vars, states } = JSON.parse(readFileSync(path('traces/violation-1.itf.json'), 'utf8'));
    expect(vars).toEqual(['mbt::actionTaken', 'done']);
    expect(states[1].done['#map'][0]).toEqual(['a', { '#set': [{ job: { '#bigint': '1' }, note: ['ok'] }] }]);
  });

  it('exits with 4 if the spec ends the search before liveness is checked', async () => {
    const body = String.raw`EXTENDS Naturals, TLC VARIABLE x
Spec == x = 0 /\ [][x' = x + 1 /\ TLCSet("exit", x > 3)]_x
Live == <>(x = 1)
Far == TLCGet("distinct") > 3`;
    writeFileSync(path('Exit.tla'), `---- MODULE Exit ----\n${body}\n====`);
    writeFileSync(path('Exit.cfg'), 'SPECIFICATION Spec PROPERTY Live POSTCONDITION Far');
    const { code, stdout } = await bench.run('explore', path('Exit.tla'));
    expect([code, stdout]).toEqual([4, expect.stringContaining('not checked: Live')]);
  });

  it('finds a violation on a random walk, and shrinks it', async () => {
    const { code, stdout } = await run('SPECIFICATION Spec INVARIANT Few PROPERTY Ends', '--random', '5');
    expect([code, lastJson(stdout)]).toMatchObject([1, { found: [{ rule: 'Few', trace: { length: 4 } }] }]);
  });

  it('ends random walks at the time limit', async () => {
    const { code, stdout } = await run('SPECIFICATION Spec', '--random', '1000000000', '--time-limit', '1');
    expect([code, lastJson(stdout)]).toMatchObject([4, { stopped: 'time' }]);
  });

  it.each([[[]], [['--workers', '2']], [['--random', '5']]])(
    'exits with 2 at an evaluation error, with %j',
    async (more) => {
      const { code, stderr } = await run('SPECIFICATION Spec INVARIANT Broken', ...more);
      expect(code).toBe(2);
      expect(stderr).toMatch(
        /^ironkeel: .*Collect\.tla:10:58: 0 is not in the domain of[\s\S]*\^{7}\nState 1:[\s\S]*State 3: Finish/,
      );
    },
  );

  it('exits with 2 at a mistake in the input or the flags', async () => {
    const expectRefusal = async (ended: Promise<Ended>, text: string): Promise<void> =>
      expect(await ended).toMatchObject({ code: 2, stderr: expect.stringContaining(text) });
    await expectRefusal(run('SPECIFICATION Spec', '--size', '3'), '--size does not apply to a .tla file');
    await expectRefusal(run('SPECIFICATION Spec', '--config', path('none.cfg')), 'none.cfg: there is no such file');
    await expectRefusal(run('SPECIFICATION Spec INVARIANT Few', '--property', 'Many'), 'has "Many" in its name');
    await expectRefusal(bench.run('explore', path('Collect.tla')), 'Collect.tla:2:31: the module Jobs is not built in');
    await expectRefusal(bench.run('explore', 'lock', '--config', 'x.cfg'), 'apply only to a .tla file');
  });

  it('can be stopped while it computes the initial states', async () => {
    const limited = await run('INIT Endless NEXT Next', '--time-limit', '1');
    expect([limited.code, lastJson(limited.stdout)]).toMatchObject([4, { stopped: 'time' }]);
    const running = bench.start(...argumentsFor('INIT Talks NEXT Next'));
    await running.printed('"started"');
    running.child.kill('SIGINT');
    expect((await running.ended).code).toBe(130);
  });
});
