import { FabricError } from "@revoada/fabric";
import { recordLoginLink } from "@revoada/host/internal/methods";
import { loadPageLogin } from "../../builtins.ts";
import type { NodeClient } from "../../client.ts";
import { serviceConfigFile } from "../../config/settings.ts";
import { CliValueError } from "../../errors.ts";
import type { CommandSpec } from "../command.ts";
import { clientFlags, daemonDirectoryOf, onNode, outputOf, pause, show } from "./common.ts";

const startWaitMs = 15_000;
const pollMs = 100;

/** A node answers before its faces have started, so a script may ask for a link right after `revoada up`. */
async function awaitPage(node: NodeClient, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += pollMs) {
    const face = (await node.status()).faces.find(({ name, state }) => name === "ui" && state !== "loaded");
    if (face === undefined) {
      const how = `restart it with --face ui, or with "- package: ui" added to faces in its settings file (${serviceConfigFile} after init or join)`;
      throw new FabricError("UI_NOT_SERVED", `this node does not serve the page: ${how}`);
    }
    if (face.state === "serving") return;
    if (face.state === "failed") throw new FabricError("UI_NOT_SERVED", `the page failed to start: ${face.error}`);
    if (waitedMs >= startWaitMs)
      throw new FabricError("UI_NOT_SERVED", "the page is still starting", { retryable: true });
    await pause(pollMs, signal);
  }
}

function hintFor({ protocol, host, port }: URL): string {
  if (protocol === "https:") return "revoada credential authority prints the certificate that the browser must trust";
  return `from another computer, forward the port first: ssh -L ${port}:${host} THIS-MACHINE`;
}

/** `revoada ui`. */
export const uiCommand: CommandSpec = {
  path: ["ui"],
  printsSecrets: true,
  summary: "print a login link for the cluster's web page",
  details: [
    "Needs a node started with --face ui, and no quorum. The link works once, within 5 minutes. The page is read-only, and shows what",
    "RBAC allows the user: everything by default.",
  ],
  flags: [
    { name: "user", value: "NAME", summary: "the user whose rights the page has (default: an administrator)" },
    { name: "group", value: "NAME", summary: "a group of that user; repeatable", repeatable: true },
    { name: "json", summary: "as --output json" },
    ...clientFlags,
  ],
  examples: [
    { command: "revoada ui", meaning: "as administrator" },
    { command: "revoada ui --user anna --group developers", meaning: "limited by that user's RBAC roles" },
  ],
  run: onNode(async (invocation, node) => {
    const name = invocation.value("user");
    const groups = invocation.values("group");
    if (name === undefined && groups.length > 0) throw new CliValueError("--group needs --user");
    await awaitPage(node, invocation.io.signal);
    const { loginLink } = await loadPageLogin();
    const link = await loginLink(daemonDirectoryOf(invocation), name === undefined ? {} : { user: { name, groups } });
    await recordLoginLink.call(node.control, name === undefined ? {} : { user: name, groups });
    show(invocation, link, () => `${link.url}\n`);
    if (outputOf(invocation) === undefined)
      invocation.io.stderr.write(`works once, within 5 minutes; ${hintFor(new URL(link.url))}\n`);
  }),
};
