import { noteWhole, type Whole } from "./layout.ts";
import { unmark } from "./marks.ts";
import { whatIsMissing } from "./missing.ts";
import type { Moves } from "./moves.ts";
import { spread } from "./spread.ts";
import { type MovesHost, runStep } from "./step.ts";
import { admit, vacate } from "./vacate.ts";

/** The moves of a real cluster. */
export function clusterMoves(host: MovesHost): Moves {
  return {
    note: (options) => runStep(host, options, noteWhole),
    vacate: (node, before, options) => runStep(host, options, (step) => vacate(step, node, before as Whole)),
    admit: (node, before, options) => runStep(host, options, (step) => admit(step, node, before as Whole)),
    undo: (options) => runStep(host, options, unmark),
    missing: (before, options) => runStep(host, options, (step) => whatIsMissing(step, before as Whole)),
    spread: (before, options) => runStep(host, options, (step) => spread(step, before as Whole)),
  };
}
