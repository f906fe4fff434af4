import type { Formation, MembershipView, NodeId } from "@revoada/fabric";
import { type CommandKind, commandKinds } from "./machine/envelope.ts";

/** The gossip key under which a node publishes the highest command kind that it can apply. Releases up to kind 10 do not publish it. */
export const commandsKey = "commands";

/** The gossip key under which a node publishes the newest format of its store. */
export const storeFormatKey = "store-format";

/** This release's value of {@link commandsKey}. */
export const knownCommands: string = String(Math.max(...Object.values(commandKinds)));

/**
 * Creates a check that every node of the formation can apply a kind of command. A replica stops at a command that it does not know, so nodes that are
 * down or have no replica yet count too.
 */
export function commandSupport(kind: CommandKind): (formation: Formation, view: MembershipView) => boolean {
  return versionSupport(commandsKey, commandKinds[kind]);
}

/** The members that announce a release from before a kind of command. */
export function membersWithout(kind: CommandKind, { members }: MembershipView): readonly NodeId[] {
  return [...members.values()].flatMap(({ id, keys }) =>
    Number(keys.get(commandsKey)) < commandKinds[kind] ? [id] : [],
  );
}

/** Creates a check that every node of the formation publishes at least `version` under `key`. The answer is cached until the formation or the view changes. */
export function versionSupport(key: string, version: number): (formation: Formation, view: MembershipView) => boolean {
  let last: { readonly formation: Formation; readonly view: MembershipView; readonly answer: boolean } | undefined;
  return (formation, view) => {
    if (last?.formation !== formation || last.view !== view) {
      const knows = [...formation.nodes.keys()].map((id) => Number(view.members.get(id)?.keys.get(key)));
      last = { formation, view, answer: knows.length > 0 && knows.every((highest) => highest >= version) };
    }
    return last.answer;
  };
}
