import type { Formation, MembershipView, NodeId } from "@revoada/fabric";
import { compareVersions } from "@revoada/topology/internal";
import { type CommandKind, commandKinds } from "./machine/envelope.ts";

/** The gossip key under which a node publishes the highest command kind that it can apply. Releases up to kind 10 do not publish it. */
export const commandsKey = "commands";

/** The gossip key under which a node publishes the newest format of its store. */
export const storeFormatKey = "store-format";

/** This release's value of {@link commandsKey}. */
export const knownCommands: string = String(Math.max(...Object.values(commandKinds)));

/** The highest kind of command of each release, newest first. Builds before 0.4.0 all report one version. */
const commandsOfReleases = [["0.4.0", commandKinds.timedRestore]] as const;

/**
 * The highest kind of command that a member is known to apply, or NaN. Gossip drops a node that has been off for a day; the release with which it was
 * last admitted then tells.
 */
export function commandsOf(id: NodeId, { nodes }: Formation, { members }: MembershipView): number {
  const record = nodes.get(id);
  if (members.has(id) || record?.state !== "failed") return Number(members.get(id)?.keys.get(commandsKey));
  return Number(commandsOfReleases.find(([release]) => compareVersions(record.version, release) >= 0)?.[1]);
}

/**
 * Creates a check that every node of the formation can apply a kind of command. A replica stops at a command that it does not know, so nodes that are
 * down or have no replica yet count too.
 */
export function commandSupport(kind: CommandKind): (formation: Formation, view: MembershipView) => boolean {
  return everyNode((id, formation, view) => commandsOf(id, formation, view) >= commandKinds[kind]);
}

/** The members that announce a release from before a kind of command. */
export function membersWithout(kind: CommandKind, { members }: MembershipView): readonly NodeId[] {
  return [...members.values()].flatMap(({ id, keys }) =>
    Number(keys.get(commandsKey)) < commandKinds[kind] ? [id] : [],
  );
}

/** Creates a check that every node of the formation publishes at least `version` under `key`. */
export function versionSupport(key: string, version: number): (formation: Formation, view: MembershipView) => boolean {
  return everyNode((id, _formation, view) => Number(view.members.get(id)?.keys.get(key)) >= version);
}

/** The answer is cached until the formation or the view changes. */
function everyNode(
  passes: (id: NodeId, formation: Formation, view: MembershipView) => boolean,
): (formation: Formation, view: MembershipView) => boolean {
  let last: { readonly formation: Formation; readonly view: MembershipView; readonly answer: boolean } | undefined;
  return (formation, view) => {
    if (last?.formation !== formation || last.view !== view) {
      const answer = formation.nodes.size > 0 && formation.nodes.keys().every((id) => passes(id, formation, view));
      last = { formation, view, answer };
    }
    return last.answer;
  };
}
