import type { TopologyStrategy } from "@revoada/fabric";
import type { ClusterMember } from "@revoada/formation";
import { declarationId } from "@revoada/formation/internal";
import type { CommandRegistry } from "@revoada/service-kit/internal";
import * as methods from "./methods.ts";
import type { DeclarationReport, ShiftLine, SwitchReport } from "./reports.ts";

export interface SwitchHost {
  readonly cluster: ClusterMember;
  /** A topology that this node may use. Rejects with `TOPOLOGY_UNKNOWN` or `TOPOLOGY_PACKAGE_INVALID`. */
  readonly findTopology: (name: string, options: { readonly minNodes?: number }) => Promise<TopologyStrategy>;
}

const defaultSwitchMs = 60_000;
const orderTimeoutMs = 20_000;

/** Registers the control methods that show, switch and track the declaration. */
export function registerSwitchControl(commands: CommandRegistry, host: SwitchHost): void {
  const { cluster } = host;
  commands.answer(methods.declaration, () => describeDeclaration(cluster));
  commands.answer(methods.switchDeclaration, (order) => switchTo(host, order));
  commands.answer(methods.switchProgress, ({ after }) => {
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

async function switchTo({ cluster, findTopology }: SwitchHost, order: methods.SwitchOrder): Promise<SwitchReport> {
  const { topology: name, minNodes, strategy, withinMs = defaultSwitchMs, dryRun = false } = order;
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
