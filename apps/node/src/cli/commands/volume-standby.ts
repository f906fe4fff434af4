/** The commands that only standby volumes have. */
import type { StreamCommand } from "@revoada/service-kit";
import { volumeConvert, volumeDiscard, volumeFailover, volumeVerify } from "@revoada/standby/internal/client";
import type { NodeClient } from "../../client.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { confirmLoss, hasConsent, yesFlag } from "../losses.ts";
import { lostByConversion, lostByDiscard, lostByFailover } from "../standby-losses.ts";
import { parseClaim } from "./claim-argument.ts";
import { clientFlags, namespaceFlag, outputOf, show, withNode } from "./common.ts";
import { takeOverFlag, takeOverOf } from "./take-over-flag.ts";

/** Calls a method that yields lines, and prints them as they come. `confirm` runs first, unless the command line has agreed. */
function printLines<Order>(
  invocation: Invocation,
  method: StreamCommand<Order, string>,
  order: NoInfer<Order>,
  confirm?: (node: NodeClient) => Promise<void>,
): Promise<void> {
  const { stdout, signal } = invocation.io;
  return withNode(invocation, async (node) => {
    if (!hasConsent(invocation)) await confirm?.(node);
    const messages: string[] = [];
    try {
      for await (const line of method.stream(node.control, order, { signal })) {
        messages.push(line);
        if (outputOf(invocation) === undefined) stdout.write(`${line}\n`);
      }
    } finally {
      // The lines before an error say what it is about.
      if (messages.length > 0) show(invocation, { messages }, () => "");
    }
  });
}

const verifyCommand: CommandSpec = {
  path: ["volume", "verify"],
  summary: "check a standby volume and its copies for damage",
  details: [
    "Checks each pool against its checksums, and compares each copy's files with the primary's, while the pods run.",
    "Prints a line for each node, and fails unless all are sound. Repairs start by themselves. Nodes also do this weekly.",
  ],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [namespaceFlag, ...clientFlags],
  examples: [{ command: "revoada volume verify shop/db", meaning: "waits until all files have been read" }],
  run: (invocation) =>
    printLines(invocation, volumeVerify, { claim: parseClaim(invocation, invocation.arguments[0] ?? "") }),
};

const convertCommand: CommandSpec = {
  path: ["volume", "convert"],
  summary: "give a claim a class with standby copies",
  details: [
    "The pods of a local claim are down while its files are copied into a pool on the same node. If that fails, they",
    "start on the directory again. A claim that has standby copies only gets the parameters of the class.",
    "It asks first if that deletes points of its history.",
  ],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [
    { name: "class", value: "NAME", summary: "a StorageClass with the provisioner revoada.dev/standby" },
    yesFlag,
    takeOverFlag,
    namespaceFlag,
    ...clientFlags,
  ],
  examples: [
    { command: "revoada volume convert data-db-0 --class standby", meaning: "a claim of the namespace default" },
  ],
  run: (invocation) => {
    const className = invocation.value("class");
    if (!className) throw new CliValueError("name the StorageClass with --class NAME");
    const claim = parseClaim(invocation, invocation.arguments[0] ?? "");
    return printLines(invocation, volumeConvert, { claim, class: className, ...takeOverOf(invocation) }, async (node) =>
      confirmLoss(invocation, await lostByConversion(invocation, node, claim, className), "Convert it anyway?"),
    );
  },
};

const failoverCommand: CommandSpec = {
  path: ["volume", "failover"],
  summary: "go on with the newest standby copy of a claim whose node is lost",
  details: [
    "The writes after that copy are lost. The command says how many seconds that would be, and asks.",
    "A node that is only cut off may still run the pod. When it returns, it kills the pod and sets those writes aside.",
  ],
  arguments: [{ name: "CLAIM", required: true }],
  flags: [yesFlag, { name: "accept-loss", summary: "the same as --yes" }, namespaceFlag, ...clientFlags],
  examples: [{ command: "revoada volume failover shop/db", meaning: "its pod starts on the standby" }],
  run: (invocation) => {
    const claim = parseClaim(invocation, invocation.arguments[0] ?? "");
    return printLines(invocation, volumeFailover, { claim, acceptLoss: true }, async (node) =>
      confirmLoss(invocation, await lostByFailover(invocation, node, claim), "Go on with that copy?"),
    );
  },
};

const discardCommand: CommandSpec = {
  path: ["volume", "discard"],
  summary: "delete the writes that failovers of a claim have set aside, its history, or a pool that no volume uses",
  arguments: [{ name: "CLAIM", required: false }],
  flags: [
    { name: "history", summary: "delete all points of the claim instead" },
    { name: "pool", value: "ID", summary: "as revoada df names it" },
    yesFlag,
    namespaceFlag,
    ...clientFlags,
  ],
  examples: [{ command: "revoada volume discard shop/db", meaning: "the volume itself and its copies stay" }],
  run: async (invocation) => {
    const [claim] = invocation.arguments;
    const pool = invocation.value("pool");
    if ((claim === undefined) === (pool === undefined)) throw new CliValueError("give either CLAIM or --pool ID");
    const history = invocation.has("history");
    if (history && pool !== undefined) throw new CliValueError("--history needs CLAIM, not --pool");
    if (pool !== undefined) {
      const losses = [{ what: `the pool ${pool}, with its files and points`, backup: "unknown" } as const];
      const confirm = () => confirmLoss(invocation, { heading: "this deletes", losses }, "Delete it?");
      return printLines(invocation, volumeDiscard, { pool }, confirm);
    }
    const name = parseClaim(invocation, claim ?? "");
    if (history) {
      const losses = [{ what: `all points of ${name.namespace}/${name.name}`, backup: "none" } as const];
      const notes = ["the files stay as they are, and can no longer be rolled back"];
      const confirm = () => confirmLoss(invocation, { heading: "this deletes", losses, notes }, "Delete them?");
      return printLines(invocation, volumeDiscard, { claim: name, history }, confirm);
    }
    if (hasConsent(invocation)) return printLines(invocation, volumeDiscard, { claim: name });
    const lost = await withNode(invocation, (node) => lostByDiscard(invocation, node, name));
    // A node that was too slow for the list could still answer the order, and delete what nobody has seen.
    if (lost?.losses.length === 0) {
      const message = `no node that answers has writes to ${name.namespace}/${name.name} set aside`;
      return show(invocation, { messages: [message] }, () => `${message}\n`);
    }
    if (lost !== undefined) await confirmLoss(invocation, lost, "Delete it?");
    return printLines(invocation, volumeDiscard, { claim: name });
  },
};

export const standbyCommands: readonly CommandSpec[] = [verifyCommand, convertCommand, failoverCommand, discardCommand];
