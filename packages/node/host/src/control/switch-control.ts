import { maxSwitchMs } from "@revoada/fabric/internal";
import type { ClusterMember } from "@revoada/formation";
import {
  type FabricStrategy,
  InvalidValueError,
  parseStrategy,
  type PlainValue,
  type TopologyStrategy,
  type Transition,
} from "@revoada/fabric";
import { type ClusterHealth, declarationId } from "@revoada/formation/internal";
import { FieldReader } from "@revoada/utils";
import { type Answer, wholeNumber } from "./plain.ts";

/** The result of a declaration switch, or of its dry run. */
export interface SwitchReport {
  readonly from: string;
  readonly to: string;
  readonly dryRun: boolean;
  readonly withinMs: number;
  /** False if the declaration is already active. */
  readonly changes: boolean;
  /** The formation's generation after it. */
  readonly generation: number;
}

/** A committed role change in a progress report. */
export interface ShiftLine {
  readonly generation: number;
  readonly timeMs: number;
  readonly verb: Transition["verb"];
  readonly node: string;
  readonly role?: string;
  readonly replica?: string;
  readonly reason: string;
}

/** The formation's changes since a generation. */
export interface ProgressReport {
  readonly generation: number;
  readonly declaration: string;
  /** Present while a switch is under way. */
  readonly switching?: ClusterHealth["switching"];
  readonly shifts: readonly ShiftLine[];
}

/** The declaration that this node applies. */
export interface DeclarationReport {
  readonly id: string;
  readonly strategy: FabricStrategy;
  readonly face: string;
  readonly topology: { readonly name: string; readonly minNodes: number };
  readonly switching?: ClusterHealth["switching"];
  readonly unadopted: readonly string[];
  /** Why this node cannot apply the committed declaration. */
  readonly refusal?: string;
}

export interface SwitchHost {
  readonly cluster: ClusterMember;
  /** A topology that this node may use. Rejects with `TOPOLOGY_UNKNOWN` or `TOPOLOGY_PACKAGE_INVALID`. */
  readonly findTopology: (name: string, options: { readonly minNodes?: number }) => Promise<TopologyStrategy>;
}

const defaultSwitchMs = 60_000;
const orderTimeoutMs = 20_000;
const maxTopologyName = 214;

/** Registers the control methods that show, switch and track the declaration. */
export function registerSwitchControl(answer: Answer, host: SwitchHost): void {
  const { cluster } = host;
  answer("declaration", () => describeDeclaration(cluster));
  answer("formation.switch", (parameters) => switchTo(host, parameters));
  answer("formation.progress", (parameters): ProgressReport => {
    const fields = new FieldReader(parameters ?? {}, "progress");
    const after = fields.number("after");
    fields.finish();
    const { switching } = cluster.health();
    const formation = cluster.formation();
    const shifts = cluster.shiftsAbove(after).map(({ generation, timeMs, transition, reason }): ShiftLine => {
      const { verb, node } = transition;
      const role = "role" in transition ? { role: transition.role } : {};
      const replica =
        "replica" in transition && transition.replica !== undefined ? { replica: transition.replica } : {};
      return { generation, timeMs, verb, node, ...role, ...replica, reason };
    });
    return {
      generation: formation.generation,
      declaration: cluster.id(),
      ...(switching === undefined ? {} : { switching }),
      shifts,
    };
  });
}

function describeDeclaration(cluster: ClusterMember): DeclarationReport {
  const { declaration } = cluster;
  const { strategy, topology, face } = declaration;
  const { switching, unadopted } = cluster.health();
  const { refusal } = cluster.adoption();
  return {
    id: declaration.id(),
    strategy,
    face: face.name,
    topology: { name: topology.name, minNodes: topology.minNodes },
    ...(switching === undefined ? {} : { switching }),
    unadopted,
    ...(refusal === undefined ? {} : { refusal }),
  };
}

async function switchTo({ cluster, findTopology }: SwitchHost, parameters: PlainValue): Promise<SwitchReport> {
  const fields = new FieldReader(parameters ?? {}, "switch");
  const name = fields.take("topology");
  const minNodes = fields.take("minNodes");
  const given = fields.take("strategy");
  const withinMs = wholeNumber(fields, "withinMs", defaultSwitchMs, maxSwitchMs);
  const dryRun = fields.boolean("dryRun", false);
  fields.finish();
  if (name !== undefined && (typeof name !== "string" || name.length > maxTopologyName))
    throw new InvalidValueError("switch.topology", name, "a name");
  if (minNodes !== undefined && typeof minNodes !== "number")
    throw new InvalidValueError("switch.minNodes", minNodes, "a whole number");
  const strategy = given === undefined ? undefined : parseStrategy(given, "switch.strategy");
  const topology =
    name === undefined ? undefined : await findTopology(name, minNodes === undefined ? {} : { minNodes });
  const from = cluster.id();
  const { generation, transitions } = await cluster.switchTo(
    { ...(strategy === undefined ? {} : { strategy }), ...(topology === undefined ? {} : { topology }) },
    { withinMs, timeoutMs: orderTimeoutMs, dryRun },
  );
  const declared = transitions.find((transition) => transition.verb === "declare");
  const to = declared === undefined ? from : declarationId(declared.declaration);
  return { from, to, dryRun, withinMs, changes: declared !== undefined, generation };
}
