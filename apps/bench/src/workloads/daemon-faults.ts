import type { Scope } from "../scope.ts";
import { distribution } from "../statistics.ts";
import { markdownTable, words } from "../table.ts";
import { measureFailover } from "./failover.ts";
import { seconds } from "./suite.ts";

const columns = [
  words("fault"),
  "rounds (leader)",
  "web server replaced, min / max s",
  "rounds in which the old one still answered",
  "singleton replaced, p50 / p99 s",
  "rounds with stale writes",
  "bystanders restarted",
] as const;

/** Only the daemon fails, and stays away. Its supervisor shows that the programs live, so they keep their place for the restart period. */
export async function measure({ quick, rounds = quick ? 1 : 10, say }: Scope): Promise<string> {
  const rows: (readonly string[])[] = [];
  for (const fault of ["daemon killed", "daemon paused"] as const) {
    const samples = await measureFailover(fault, rounds, say);
    const count = (holds: (sample: (typeof samples)[number]) => boolean): number => samples.filter(holds).length;
    const replaced = samples.map(({ replacedMs }) => replacedMs);
    const singleton = distribution(samples.map(({ singletonReplacedMs }) => singletonReplacedMs));
    rows.push([
      fault,
      `${samples.length} (${count(({ wasLeader }) => wasLeader)})`,
      seconds(Math.min(...replaced), Math.max(...replaced)),
      String(count(({ isOldServerAlive }) => isOldServerAlive)),
      seconds(singleton.p50, singleton.p99),
      String(count(({ staleWrites }) => staleWrites > 0)),
      String(count(({ isBystanderIntact }) => !isBystanderIntact)),
    ]);
  }
  return markdownTable(columns, rows);
}
