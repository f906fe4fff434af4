/** Orders and follows runs of `revoada reboot`. */
import { until } from "@revoada/harness";
import type { RebootReport, RunReport } from "@revoada/reboot";
import type { GuestHome } from "./guest-home.ts";
import { patiently } from "./patience.ts";

const runMs = 20 * 60_000;

interface Stage {
  readonly home: GuestHome;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** Resolves with the end of the run that `begin` leads to, and prints its steps. */
export async function followRun(stage: Stage, begin: () => Promise<unknown>): Promise<RunReport> {
  const read = async (): Promise<RunReport | undefined> => (await stage.home.call<RebootReport>("reboot.status")).run;
  const former = await read();
  await begin();
  let printed = 0;
  const look = async (): Promise<RunReport | false> => {
    const run = await read();
    if (run === undefined || run.id === former?.id) return false;
    for (const { number, atMs, text } of run.log)
      if (number > printed) stage.say(`  ${new Date(atMs).toISOString()} ${text}`);
    printed = Math.max(printed, run.log.at(-1)?.number ?? 0);
    return run.state !== "running" && run;
  };
  return until<RunReport>("the end of the run", look, patiently(stage, runMs));
}

/** Types the command, and closes the terminal once the cluster has the order. */
export function order({ home }: Pick<Stage, "home">, command: string): Promise<string> {
  const script = `systemd-run --quiet --property StandardOutput=truncate:"$PWD"/order --property StandardError=inherit ${command}
    timeout 60 sh -c 'until grep -qs "goes on" order; do sleep 0.2; done' || { cat order; false; }; rm order`;
  return home.type(script, home.members[0]);
}
