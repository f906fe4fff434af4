/** Turns the predictions for single machines into risks. */
import type { Risk, RiskDoubt, RiskReport, RiskWarning } from "@revoada/fabric";
import type { Outage, Prediction } from "../prediction.ts";

/** A risk, whether or not it is accepted. */
export interface Finding extends Omit<Risk, "isAccepted"> {
  /** The classes of its causes. An acceptance covers only those that it was given for. */
  readonly reasons: readonly string[];
}

/** A warning, whether or not it is accepted. */
export type Warning = Omit<RiskWarning, "isAccepted"> & Pick<Finding, "reasons">;

/** The findings for the loss of each of some machines. */
export interface Assessment {
  readonly nodes: readonly string[];
  readonly findings: readonly Finding[];
  readonly doubts?: readonly RiskDoubt[];
  readonly warnings?: readonly Warning[];
}

/** The accepted reasons, by the id of their risk. */
export type Acceptances = ReadonlyMap<string, readonly string[]>;

const maxNamed = 3;
const kindOrder: readonly Outage["kind"][] = ["quorum", "volume", "program", "address", "ingress", "backup"];

export function listed(names: readonly string[], conjunction: "and" | "or"): string {
  const shown = names.length > maxNamed ? [...names.slice(0, maxNamed), `${names.length - maxNamed} more`] : names;
  return shown.length < 2 ? shown.join("") : `${shown.slice(0, -1).join(", ")} ${conjunction} ${shown.at(-1)}`;
}

export function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].toSorted();
}

/** The outages that one causes, also through others. */
function effectsOf(id: string, all: readonly Outage[]): readonly Outage[] {
  const ids = new Set([id]);
  for (const cause of ids) for (const other of all) if (other.causedBy === cause) ids.add(other.id);
  return all.filter(({ causedBy }) => causedBy !== undefined && ids.has(causedBy));
}

function messageOf(outage: Outage, nodes: readonly string[], effects: readonly Outage[]): string {
  const without = `without ${listed(nodes, "or")}`;
  if (outage.id === "quorum") return `${without}, nothing fails over: ${outage.cause}`;
  if (outage.reason === "only-repository") return `${without}, the backups would be lost too: ${outage.cause}`;
  const subjects = distinct(effects.map(({ subject }) => subject));
  return `${without}, ${listed([outage.subject, ...subjects], "and")} would stay down: ${outage.cause}`;
}

/** The leader takes orders only from voters, and the reader may be on a machine that has just joined. */
function remedyOf({ kind, remedy }: Outage, nodes: readonly string[]): string {
  return kind === "quorum" && remedy.startsWith("revoada ") ? `on ${listed(nodes, "or")}, run: ${remedy}` : remedy;
}

/** What an acceptance of the outage covers. */
function reasonsOf({ kind, reason, isIntended, affects = [] }: Outage, machines: number): readonly string[] {
  if (isIntended === true) return [];
  // Who accepts a single voter on two machines must hear of it again when the third has joined.
  if (kind === "quorum") return [`${reason}/${machines}`];
  // Another program may have other data under the same path.
  if (reason === "host-path" || reason === "device")
    return affects.filter((id) => id.startsWith("program/")).map((id) => `${reason}/${id}`);
  return [reason];
}

type Verdict = Pick<Prediction, "lost" | "outages" | "doubts">;

function namesOf(some: readonly Pick<Prediction, "lost">[]): readonly string[] {
  return distinct(some.flatMap(({ lost }) => lost));
}

function doubtsOf(predictions: readonly Verdict[]): readonly RiskDoubt[] {
  const all = predictions.flatMap(({ lost, doubts = [] }) => doubts.map((doubt) => ({ ...doubt, lost })));
  return Array.from(
    Map.groupBy(all, ({ message }) => message),
    ([message, same]) => ({
      message,
      nodes: namesOf(same),
      ...(same.every(({ affects }) => affects) && { affects: distinct(same.flatMap(({ affects = [] }) => affects)) }),
    }),
  );
}

/** Leaves out the programs and volumes of these namespaces. */
export function withoutNamespaces(predictions: readonly Verdict[], names: readonly string[]): readonly Verdict[] {
  const isInside = ({ id }: Outage): boolean =>
    names.includes(/^(?:program\/[^/]+|volume)\/([^/]+)\//.exec(id)?.[1] ?? "");
  return predictions.map((one) => ({ ...one, outages: one.outages.filter((outage) => !isInside(outage)) }));
}

/** One finding for each outage that no other causes. */
export function assess(predictions: readonly Verdict[]): Assessment {
  const causes = predictions
    .flatMap(({ lost, outages }) =>
      outages
        .filter(({ causedBy }) => causedBy === undefined)
        .map((outage) => ({ ...outage, lost, effects: effectsOf(outage.id, outages) })),
    )
    .toSorted(
      (one, other) => kindOrder.indexOf(one.kind) - kindOrder.indexOf(other.kind) || one.id.localeCompare(other.id),
    );
  const findings = Array.from(
    Map.groupBy(causes, ({ id }) => id),
    ([id, outages]): Finding => {
      const first = outages[0] as Outage;
      const nodes = namesOf(outages);
      const effects = outages.flatMap((outage) => outage.effects);
      return {
        id,
        nodes,
        message: messageOf(first, nodes, effects),
        remedy: remedyOf(first, nodes),
        affects: distinct([...outages, ...effects].flatMap((outage) => [outage.id, ...(outage.affects ?? [])])),
        reasons: distinct(outages.flatMap((outage) => reasonsOf(outage, predictions.length))),
      };
    },
  );
  return { nodes: namesOf(predictions), findings, doubts: doubtsOf(predictions) };
}

/** A single machine needs no prediction. */
export function assessOnlyMachine(name: string): Assessment {
  const message = `${name} is the only machine`;
  const remedy = "join two more machines, or run: revoada risk accept quorum";
  return { nodes: [name], findings: [{ id: "quorum", nodes: [name], message, remedy, reasons: ["only-machine"] }] };
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

function summaryOf(open: readonly Risk[], acceptedCount: number, doubtCount: number): string {
  const nodes = listed(distinct(open.flatMap((risk) => risk.nodes)), "or");
  const doubts = doubtCount === 0 ? "" : `, with ${counted(doubtCount, "doubt")}`;
  if (open.length > 0)
    return `would not survive the loss of ${nodes} (${counted(open.length, "risk")}: revoada risk list)`;
  if (acceptedCount > 0) return `no risks but ${acceptedCount} accepted${doubts} (revoada risk list)`;
  return `survives the loss of any one machine${doubts && `${doubts} (revoada risk list)`}`;
}

export function reportOf(assessment: Assessment, accepted: Acceptances): RiskReport {
  const { nodes, findings, doubts = [], warnings = [] } = assessment;
  const judged = <Item extends Warning>({ reasons, ...item }: Item) => ({
    ...item,
    isAccepted: reasons.every((reason) => accepted.get(item.id)?.includes(reason) === true),
  });
  const risks = findings.map(judged);
  const open = risks.filter(({ isAccepted }) => !isAccepted);
  return {
    state: open.length === 0 ? "survives" : "at-risk",
    summary: summaryOf(open, risks.length - open.length, doubts.length),
    nodes,
    risks,
    ...(doubts.length > 0 && { doubts }),
    ...(warnings.length > 0 && { warnings: warnings.map(judged) }),
  };
}

export function unknownReport(why: string): RiskReport {
  return { state: "unknown", summary: `not known: ${why}`, nodes: [], risks: [] };
}
