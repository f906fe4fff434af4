import { closely, until } from "@revoada/harness";
import type { Prediction } from "@revoada/what-if";
import type { ProgramForecast } from "@revoada/what-if/internal";
import type { Pod } from "@revoada/workload/objects";
import type { Daemon } from "./fleet.ts";
import type { Progress } from "./report.ts";

const withinMs = 60_000;

function describe({ pod, outcome, to, awayMs = 0 }: ProgramForecast): string {
  if (outcome === "moves") return `${pod} would be replaced on ${to} within about ${Math.ceil(awayMs / 1000)} s`;
  return `${pod} would ${outcome === "ends" ? "end" : "stay down"}`;
}

/** Asks `what-if` about a machine, and prints the answer. */
export async function predictLoss(machine: Daemon, progress: Progress): Promise<Prediction> {
  progress.step(`asking what would happen if ${machine.name} died now: revoada what-if ${machine.name}`);
  const prediction = await until(
    "the prediction",
    async () => {
      const answer: unknown = await machine.ask(({ control }) => control.call("what-if", { nodes: [machine.name] }));
      return (answer as readonly Prediction[])[0];
    },
    closely(withinMs),
  );
  progress.done(
    `predicted: the cluster ${prediction.survives ? "survives" : "does not survive"} the loss of ${machine.name}`,
  );
  for (const program of prediction.programs) progress.note(describe(program));
  for (const { subject, cause } of prediction.outages) progress.note(`${subject}: ${cause}`);
  return prediction;
}

/** Prints the result, once all programs run again. */
export function compareWithPrediction(
  { survives }: Prediction,
  replacements: readonly Pod[],
  progress: Progress,
): void {
  progress.done(`the cluster survived, ${survives ? "as predicted" : "against the prediction"}`);
  for (const { metadata, spec } of replacements) progress.note(`${metadata.name} runs on ${spec.nodeName}`);
}
