/** The sentences that end a message about a wait that only a person can end. Incidents find them again in the conditions of pods. */

/** The way out of a wait for a dead node, given by name or id. */
export function ifGone(node: string): string {
  return `If its machine is gone for good, run: revoada node remove ${node} --gone`;
}

/** The way out of a wait for the data of a claim. */
export function toRestore(claim: { readonly namespace?: string | undefined; readonly name: string }): string {
  const { namespace = "default", name } = claim;
  return `If the data is lost and has no backup, delete the claim; to restore it, run: revoada backup restore latest --claim ${name} --namespace ${namespace} --replace`;
}

/** The way out of a wait for the primary of a standby volume. */
export function toAcceptLoss({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `To go on with the newest copy, run: revoada volume failover ${namespace}/${name} --accept-loss`;
}

const growth = " (more if that machine is only cut off, and still runs its pod)";

/** What a failover would lose, as a clause. `mayGrow` says that the silent primary may still write. */
export function describeLoss(lossMs: number | undefined, mayGrow: boolean): string {
  if (lossMs === undefined)
    return `the age of the newest copy is unknown${mayGrow ? ", and its pod may still run" : ""}`;
  return `the newest copy lacks up to ${Math.ceil(lossMs / 1000)} s of writes${mayGrow ? growth : ""}`;
}

const losses = new RegExp(
  `the age of the newest copy is unknown(, and its pod may still run)?|the newest copy lacks up to \\d+ s of writes(${RegExp.escape(growth)})?`,
);

/** Finds the clause of {@link describeLoss} in a message. */
export function lossIn(message: string): string | undefined {
  return losses.exec(message)?.[0];
}

const word = "[a-z0-9][a-z0-9.-]*";
const anyClaim = { namespace: word, name: word };
const remedies = new RegExp(`\\. (${ifGone(word)}|${toRestore(anyClaim)}|${toAcceptLoss(anyClaim)})$`);

/** Separates a message from the remedy that ends it, if it has one. */
export function splitRemedy(message: string): { readonly cause: string; readonly remedy: string | undefined } {
  const found = remedies.exec(message);
  return { cause: message.slice(0, found?.index), remedy: found?.[1] };
}
