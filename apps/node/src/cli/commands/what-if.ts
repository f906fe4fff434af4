import { formatSpan } from "@revoada/utils";
import type { Prediction } from "@revoada/what-if";
import type {
  DeadRecord,
  Forecast,
  Outage,
  ProgramForecast,
  QuorumForecast,
  VolumeForecast,
} from "@revoada/what-if/internal";
import { predictLoss } from "@revoada/what-if/internal/methods";
import type { CommandSpec } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { type Cell, counted, oneLine, type Paint, renderFacts, renderTable } from "../output.ts";
import { clientFlags, onNode, show } from "./common.ts";

const maxNamed = 3;

const roughly = (milliseconds: number): string => formatSpan(Math.ceil(milliseconds / 1000) * 1000);
const rootCauses = ({ outages }: Prediction): readonly Outage[] =>
  outages.filter(({ causedBy }) => causedBy === undefined);

function verdictOf({ survives, doubts = [] }: Prediction): Cell {
  if (!survives) return { text: "outage", style: "red" };
  return doubts.length === 0
    ? { text: "survives", style: "green" }
    : { text: "survives, with doubts", style: "yellow" };
}

function movesOf({ outages, programs, addresses, volumes }: Prediction): string {
  if (outages.length > 0) {
    const named = outages.slice(0, maxNamed).map(({ subject }) => subject);
    return `down: ${named.join(", ")}${outages.length > maxNamed ? ` and ${outages.length - maxNamed} more` : ""}`;
  }
  const pods = programs.filter(({ outcome }) => outcome === "moves");
  const moved = [...pods, ...addresses, ...volumes];
  if (moved.length === 0) return "nothing has to move";
  const counts = [
    ...(pods.length > 0 ? [counted(pods.length, "pod")] : []),
    ...(volumes.length > 0 ? [counted(volumes.length, "volume")] : []),
    ...addresses.map(({ subject }) => subject),
  ];
  const lostMs = Math.max(0, ...volumes.map(({ lostWritesMs = 0 }) => lostWritesMs));
  const loss = lostMs > 0 ? `, and about ${roughly(lostMs)} of writes would be lost` : "";
  return `${counts.join(", ")} would move in about ${roughly(Math.max(...moved.map(({ awayMs = 0 }) => awayMs)))}${loss}`;
}

function summaryOf(prediction: Prediction): string {
  const dead = new Set(prediction.records?.map(({ address }) => address));
  return movesOf(prediction) + (dead.size === 0 ? "" : `; the DNS records of ${[...dead].join(", ")} would go dead`);
}

function describeQuorum({ remains, voters, remaining, needed, votersAfter }: QuorumForecast): Cell {
  const count = `${remaining.length} of ${counted(voters.length, "voter")}`;
  if (!remains) return { text: `lost: ${count}, ${needed} needed`, style: "red" };
  const heirs = votersAfter.filter((name) => !voters.includes(name));
  return `remains with ${count}${heirs.length > 0 ? `; ${heirs.join(", ")} would get a vote` : ""}`;
}

function rowOf(forecast: Forecast & Partial<ProgramForecast & VolumeForecast>): readonly Cell[] {
  const { subject, outcome, from, to = "-", awayMs, lostWritesMs, pulls = [] } = forecast;
  const notes = [
    ...(outcome === "ends" ? ["ends with its machine"] : []),
    ...(lostWritesMs === undefined
      ? []
      : [lostWritesMs === 0 ? "loses no writes" : `loses about ${roughly(lostWritesMs)} of writes`]),
    ...pulls.map((image) => `first pulls ${image}`),
  ];
  return [
    subject,
    from,
    outcome === "down" ? { text: "stays down", style: "red" } : to,
    awayMs === undefined ? "-" : `~${roughly(awayMs)}`,
    notes.join(", "),
  ];
}

function recordRow({ host, address, from, remaining }: DeadRecord): readonly Cell[] {
  const isLast = remaining.length === 0;
  const note = isLast ? "no other remains" : `others remain: ${remaining.join(", ")}`;
  return [
    `A record of ${oneLine(host)} → ${address}`,
    from,
    { text: "goes dead", style: isLast ? "red" : "yellow" },
    "-",
    note,
  ];
}

function adviceFor({ subject, cause, remedy }: Outage, paint: Paint): string {
  return `${paint("red", oneLine(subject))}: ${oneLine(cause)}\n  to prevent it: ${oneLine(remedy)}\n`;
}

function renderUnknowns(unknowns: Iterable<string>, paint: Paint): string {
  return Array.from(unknowns, (unknown) => `${paint("dim", `not known: ${oneLine(unknown)}`)}\n`).join("");
}

export function renderOne(prediction: Prediction, paint: Paint): string {
  const { lost, quorum, programs, volumes, addresses, records = [], unknowns } = prediction;
  const rows = [...[...programs, ...volumes, ...addresses].map(rowOf), ...records.map(recordRow)];
  const sections = [
    renderFacts(
      [
        ["if lost", lost.join(", ")],
        ["result", verdictOf(prediction)],
        ["quorum", describeQuorum(quorum)],
      ],
      paint,
    ),
    rows.length === 0 ? "" : renderTable(["WHAT", "FROM", "TO", "AWAY", "NOTE"], rows, paint),
    rootCauses(prediction)
      .map((outage) => adviceFor(outage, paint))
      .join(""),
    renderUnknowns(unknowns, paint),
  ];
  return sections.filter(Boolean).join("\n");
}

export function renderEach(predictions: readonly Prediction[], paint: Paint): string {
  const rows = predictions.map((one) => [one.lost.join(", "), verdictOf(one), summaryOf(one)]);
  const causes = new Map(predictions.flatMap(rootCauses).map((outage) => [`${outage.id} ${outage.reason}`, outage]));
  const sections = [
    renderTable(["IF LOST", "RESULT", "WHAT HAPPENS"], rows, paint),
    Array.from(causes.values(), (outage) => adviceFor(outage, paint)).join(""),
    renderUnknowns(new Set(predictions.flatMap(({ doubts = [] }) => doubts.map(({ message }) => message))), paint),
    `${paint("dim", "revoada what-if NODE shows each move, and what cannot be known")}\n`,
  ];
  return sections.filter(Boolean).join("\n");
}

/** `revoada what-if`. */
export const whatIfCommand: CommandSpec = {
  path: ["what-if"],
  summary: "predict what would happen if machines died now",
  details: ["Changes nothing. Exits with 1 if something would stay down, and says what prevents that."],
  arguments: [{ name: "NODE", required: false, repeatable: true, completes: "node" }],
  flags: [...clientFlags, { name: "zone", value: "ZONE", repeatable: true, summary: "lose all machines of this zone" }],
  examples: [
    { command: "revoada what-if", meaning: "one line for the loss of each machine" },
    { command: "revoada what-if attic cellar", meaning: "both at once: where each program, address and volume goes" },
    { command: "revoada what-if --zone garage -o json", meaning: "a whole zone, for scripts" },
  ],
  run: onNode(async (invocation, { control }) => {
    const question = { nodes: [...invocation.arguments], zones: [...invocation.values("zone")] };
    const predictions = await predictLoss.call(control, question, { signal: invocation.io.signal });
    const one = question.nodes.length + question.zones.length > 0 ? predictions[0] : undefined;
    const survives = predictions.every((prediction) => prediction.survives);
    show(invocation, { survives, predictions }, (paint) =>
      one ? renderOne(one, paint) : renderEach(predictions, paint),
    );
    return survives ? exitCodes.ok : exitCodes.failed;
  }),
};
