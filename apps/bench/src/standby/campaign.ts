/** PostgreSQL and SQLite on standby volumes, under writing clients, through faults, damage and planned moves. No operator acts. */
import { join } from "node:path";
import { seededRandom } from "@revoada/fabric/memory";
import { bundle } from "../packaged.ts";
import { Clients } from "./clients.ts";
import { StandbyCluster, whyNoStandbys } from "./cluster.ts";
import { untilSound } from "./damage.ts";
import { postgres, sqlite } from "./engines.ts";
import { fastHistory, postgresProgram, sqliteProgram, standbyClass, statefulSet } from "./objects.ts";
import { type Counts, describeStep, plan } from "./plan.ts";
import { checkPools, releasePools } from "./pools.ts";
import { describeRound, type Round, runRound } from "./round.ts";
import { type Stage, untilCommits } from "./steps.ts";

const intervalMs = 2000;

/** The settings of {@link runCampaign}. */
export interface CampaignOptions extends Counts {
  readonly directory: string;
  readonly seed: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** The outcome of a campaign. */
export interface Campaign {
  readonly rounds: readonly Round[];
  /** The number of acknowledged rows. */
  readonly rows: number;
  /** The losses that were not allowed, and the failovers that did not happen. */
  readonly findings: readonly string[];
}

/** Throws if a database does not come back, has two writers or a gap, or if damage is not found and repaired. */
export async function runCampaign(options: CampaignOptions): Promise<Campaign> {
  const { directory, seed, signal, say } = options;
  const obstacle = whyNoStandbys();
  if (obstacle !== undefined) throw new Error(obstacle);
  const random = seededRandom(seed);
  const steps = plan(options, random);
  const main = await bundle(join(directory, "program"));
  const servesKubernetes = steps.some(({ kind }) => kind === "drain");
  await using cluster = new StandbyCluster(directory, { main, signal, servesKubernetes });
  await cluster.addDisks();
  await cluster.start();
  // What a failover sets aside stays in the pool.
  const storage = `${256 + 40 * steps.filter(({ kind }) => kind !== "damage").length}Mi`;
  const databases = statefulSet("db", [postgresProgram(), sqliteProgram], storage);
  await cluster.servers[0].apply(standbyClass(`${intervalMs / 1000}s`, fastHistory), databases);
  await using postgresClients = new Clients(postgres, cluster.servers);
  await using sqliteClients = new Clients(sqlite, cluster.servers);
  const rounds: Round[] = [];
  const findings: string[] = [];
  const onFinding = (finding: string): void => {
    findings.push(`step ${rounds.length + 1}: ${finding}`);
    say(`WRONG: ${findings.at(-1)}`);
  };
  const stage: Stage = { cluster, clients: [postgresClients, sqliteClients], random, intervalMs, onFinding };
  await untilCommits(stage);
  await cluster.untilCopied();
  await untilSound(cluster);

  for (const step of steps) {
    const label = `step ${rounds.length + 1} of ${steps.length}`;
    const round = await runRound(stage, step).catch((error: unknown) => {
      say(`${label}, ${describeStep(step)}: failed`);
      throw error;
    });
    rounds.push(round);
    say(`${label}, ${describeRound(round)}`);
  }
  await Promise.all(cluster.servers.map((server) => server.kill()));
  for (const server of cluster.servers) {
    await releasePools(server);
    await checkPools(server);
  }
  return { rounds, findings, rows: postgresClients.commits.length + sqliteClients.commits.length };
}
