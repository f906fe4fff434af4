/** The owner's webhook, on a machine outside the cluster. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "@revoada/harness/machines";

const port = 8099;

/** What the webhook has received. */
export interface Message {
  /** By `Date.now()`, as all times of these campaigns. */
  readonly atMs: number;
  /** The title and the lines. */
  readonly text: string;
  readonly body: string;
}

export function webhookUrl(address: string): string {
  return `http://${address}:${port}/`;
}

export function startWebhook(machine: Machine, address: string): Promise<void> {
  const receiver = join(import.meta.dirname, "receiver-main.ts");
  return machine.startService("receiver", [process.execPath, receiver, address, String(port)]);
}

export function readMessages(machine: Machine): readonly Message[] {
  // The last line is empty, or still being written.
  const lines = readFileSync(join(machine.directory, "receiver.log"), "utf8").split("\n").slice(0, -1);
  return lines.flatMap((line) => {
    const { atMs, body } = JSON.parse(line) as { atMs: number; body: string };
    const { revoada } = JSON.parse(body) as { revoada: { title: string; lines: readonly string[] } };
    // A home without a repository is rightly told so, in the middle of whichever trial runs then.
    if (revoada.title === "data has no backup") return [];
    return { atMs, body, text: [revoada.title, ...revoada.lines].join(" / ") };
  });
}
