import { EtcdCluster } from "../etcd/cluster.ts";
import { pause } from "../host.ts";
import { TemporaryDirectory } from "../leftovers.ts";
import { comparedTiming } from "../raft/commits.ts";
import { RaftGroup } from "../raft/group.ts";
import type { Scope } from "../scope.ts";
import { takeTurns, type Comparison, type Program } from "../turns.ts";
import type { FaceName } from "./caller.ts";
import { Daemons } from "./daemons.ts";

/** What users of a cluster get, through each face: writes and linearizable reads of one resource. */
export interface FaceFigures {
  readonly writes: readonly Comparison[];
  readonly reads: readonly Comparison[];
  /** Writes to daemons that compact their history meanwhile, beside the log alone. Missing in figures that were recorded earlier. */
  readonly compacting?: readonly Comparison[];
}

interface Timing {
  readonly measureMs: number;
  readonly withinMs: number;
  readonly firstWarmUpMs: number;
}

const payloadBytes = 256;
/** Long enough for the daemons to compact the last writes of a turn. */
const compactionMs = 3_000;

/** Callers of one face on the leader. */
function faceProgram(face: FaceName, daemons: Daemons, reads: boolean, name: string = face): Program {
  return {
    name,
    caller: daemons.caller,
    members: () => daemons.members(),
    load: (options) => daemons.caller.call("load", { face, reads, options }),
  };
}

/** Writes and reads through the faces of three daemons, the log alone, and etcd if it is installed, taking turns. */
export async function measureFaces(scope: Scope): Promise<FaceFigures> {
  return { ...(await compareFaces(scope)), compacting: await measureCompacting(scope) };
}

async function compareFaces({ quick, etcd, say }: Scope): Promise<FaceFigures> {
  await using stack = new AsyncDisposableStack();
  // Each face has its own cluster, so that the memory of one is not charged to the other.
  const form = async (name: string, flags: readonly string[]): Promise<Daemons> => {
    const daemons = stack.use(new Daemons(stack.use(new TemporaryDirectory(name)).path, flags));
    await daemons.form();
    return daemons;
  };
  const native = await form("native", []);
  const kubernetes = await form("kubernetes", ["--face", "kubernetes?listen=127.0.0.1:0"]);
  const log = stack.use(await RaftGroup.open(comparedTiming));
  const members = etcd === undefined ? undefined : stack.use(await EtcdCluster.open());
  const programs = (reads: boolean): readonly Program[] => [
    faceProgram("native", native, reads),
    faceProgram("kubernetes", kubernetes, reads),
    log.program("log", "leader", reads),
    ...(members === undefined ? [] : [members.program(reads)]),
  ];
  const compare = (compared: readonly Program[], timing: Timing): Promise<readonly Comparison[]> => {
    const { measureMs, ...turns } = timing;
    const callers = quick ? [1, 100] : [1, 10, 100, 1000];
    const loads = callers.map((count) => ({ callers: count, payloadBytes, warmUpMs: 300, measureMs }));
    return takeTurns(compared, loads, { rounds: quick ? 1 : 9, ...turns }, say);
  };
  // The write path of a daemon is fully compiled only after some 50,000 writes.
  const firstWarmUpMs = quick ? 2_000 : 10_000;
  const writes = await compare(programs(false), { measureMs: 1_700, withinMs: 360_000, firstWarmUpMs });
  const leased = await form("leased", ["--lease-reads"]);
  // Creates the resources that the callers read.
  await leased.members();
  await faceProgram("native", leased, false).load({ callers: 1000, payloadBytes, warmUpMs: 0, measureMs: 500 });
  const readers = [...programs(true), faceProgram("native", leased, true, "leased")];
  const reads = await compare(readers, { measureMs: 800, withinMs: 250_000, firstWarmUpMs: 2_000 });
  return { writes, reads };
}

/** By default history is compacted after five minutes, so most turns above end before that cost begins. These daemons keep it for a second. */
async function measureCompacting({ quick, say }: Scope): Promise<readonly Comparison[]> {
  await using directory = new TemporaryDirectory("compacting");
  await using daemons = new Daemons(directory.path, ["--history-seconds", "1"]);
  await daemons.form();
  await using log = await RaftGroup.open(comparedTiming);
  const native = faceProgram("native", daemons, false);
  const compacting: Program = {
    name: native.name,
    members: () => native.members(),
    async load(options) {
      const result = await native.load(options);
      await pause(compactionMs);
      return result;
    },
  };
  // Daemons that wait ten seconds for their next turn count as idle, and lose optimized code.
  const load = { callers: 1000, payloadBytes, warmUpMs: 300, measureMs: quick ? 1_000 : 3_000 };
  const rounds = { rounds: quick ? 1 : 9, withinMs: 150_000, firstWarmUpMs: quick ? 1_000 : 20_000 };
  return await takeTurns([compacting, log.program("log", "leader", false)], [load], rounds, say);
}
