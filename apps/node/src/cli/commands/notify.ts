import { addTarget, listTargets, removeTarget, type TargetLine, testTargets } from "@revoada/notify/internal";
import type { Command } from "@revoada/service-kit";
import { textOf } from "../../config/text-file.ts";
import type { CommandSpec, Invocation } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { readInput, readStdin } from "../files.ts";
import { type Cell, renderTable } from "../output.ts";
import { clientFlags, show, withNode } from "./common.ts";

const maxUrlBytes = 4_096;
/** Longer than an attempt to deliver. */
const timeoutMs = 60_000;

function call<Input, Result>(invocation: Invocation, command: Command<Input, Result>, input: Input): Promise<Result> {
  const { signal } = invocation.io;
  return withNode(invocation, ({ control }) => command.call(control, input, { signal, timeoutMs }));
}

async function readUrl(invocation: Invocation): Promise<string> {
  const file = invocation.value("url-file") ?? "-";
  if (file === "-" && invocation.io.terminal !== undefined)
    invocation.io.stderr.write("Paste the URL, then press Enter and Ctrl-D.\n");
  const bytes = await (file === "-" ? readStdin(invocation, maxUrlBytes) : readInput(invocation, file, maxUrlBytes));
  return textOf(bytes, file === "-" ? "standard input" : file).trim();
}

function showTargets(invocation: Invocation, targets: readonly TargetLine[], success?: string): void {
  const rows = targets.map(({ name, kind, destination = "-", queued, error }): readonly Cell[] => [
    name,
    kind,
    destination,
    String(queued),
    error === undefined ? (success ?? (queued === 0 ? "idle" : "sending")) : { text: error, style: "red" },
  ]);
  show(invocation, { targets }, (paint) =>
    rows.length === 0
      ? "no targets; see revoada notify add --help\n"
      : renderTable(["NAME", "KIND", "DESTINATION", "QUEUED", "STATE"], rows, paint),
  );
}

/** `revoada notify add`, `list`, `remove` and `test`. */
export const notifyCommands: readonly CommandSpec[] = [
  {
    path: ["notify", "add"],
    summary: "tell a phone, a chat or a mailbox when an app is down, a machine is lost or a problem lasts",
    details: [
      "The URL is a secret, so it comes from standard input or a file.",
      "ntfy: https://SERVER/TOPIC. gotify: https://SERVER/message?token=TOKEN.",
      "telegram: https://api.telegram.org/botTOKEN/sendMessage?chat_id=CHAT.",
      "webhook: that of Slack, Mattermost, Discord or your own.",
      "smtp: smtp://USER:PASSWORD@SERVER, smtps://… or smtp+plain://SERVER. heartbeat: one to request every minute.",
    ],
    arguments: [
      { name: "KIND", required: true, choices: ["ntfy", "gotify", "telegram", "webhook", "smtp", "heartbeat"] },
    ],
    flags: [
      { name: "name", value: "NAME", summary: "of the target (default: its kind)" },
      { name: "url-file", value: "FILE", summary: "holds the URL (default: standard input)", completes: "file" },
      { name: "to", value: "ADDRESS", summary: "the recipient of mail" },
      { name: "from", value: "ADDRESS", summary: "the sender of mail (default: the recipient)" },
      ...clientFlags,
    ],
    examples: [{ command: "revoada notify add smtp --url-file url --to me@example.org", meaning: "by mail" }],
    async run(invocation) {
      const [kind = ""] = invocation.arguments;
      const name = invocation.value("name") ?? kind;
      const mail = { from: invocation.value("from") ?? null, to: [...invocation.values("to")] };
      const added = await call(invocation, addTarget, { kind, name, url: await readUrl(invocation), ...mail });
      show(invocation, added, () => `added ${name}. To try it, run: revoada notify test ${name}\n`);
    },
  },
  {
    path: ["notify", "list"],
    summary: "list the targets of notifications, without their secrets",
    flags: clientFlags,
    examples: [{ command: "revoada notify list", meaning: "also shows which ones fail" }],
    run: async (invocation) => showTargets(invocation, await call(invocation, listTargets, undefined)),
  },
  {
    path: ["notify", "remove"],
    summary: "remove a target and its queued messages",
    arguments: [{ name: "NAME", required: true }],
    flags: clientFlags,
    examples: [{ command: "revoada notify remove smtp", meaning: "no more mail" }],
    async run(invocation) {
      const [name = ""] = invocation.arguments;
      show(invocation, await call(invocation, removeTarget, { name }), () => `removed ${name}\n`);
    },
  },
  {
    path: ["notify", "test"],
    summary: "send a test message from this node to one target, or to all",
    arguments: [{ name: "NAME", required: false }],
    flags: clientFlags,
    examples: [{ command: "revoada notify test", meaning: "exits with 1 if a target fails" }],
    async run(invocation) {
      const targets = await call(invocation, testTargets, { name: invocation.arguments[0] ?? null });
      showTargets(invocation, targets, "delivered");
      return targets.some(({ error }) => error !== undefined) ? exitCodes.failed : undefined;
    },
  },
];
