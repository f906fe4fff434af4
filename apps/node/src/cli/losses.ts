/** The one rule for destroying: say what is lost and its last backup, and ask. Without a terminal, refuse unless `--yes`. */
import { FabricError } from "@revoada/fabric";
import { formatAge, unlessAborted } from "@revoada/utils";
import type { FlagSpec, Invocation } from "./command.ts";
import { outputOf } from "./commands/common.ts";
import type { CliIo } from "./io.ts";
import { oneLine } from "./output.ts";

/** Every command that can destroy data has this flag, and no other has. */
export const yesFlag: FlagSpec = { name: "yes", short: "y", summary: "do not ask; needed without a terminal" };

/** The flags with which three commands spell out their consent. They mean `--yes`. */
const consentFlags = [yesFlag.name, "accept-loss", "accept-data-loss"];

/** One thing that a command destroys. */
export interface Loss {
  readonly what: string;
  /** The newest backup that has it. Absent for what is no data of the cluster, such as a backup itself. */
  readonly backup?:
    | { readonly id?: string; readonly startedMs: number; readonly without?: readonly string[] }
    | "none"
    | "unknown"
    | undefined;
}

/** What a command is about to destroy. */
export interface Destruction {
  /** Stands before the losses, such as `this deletes`. */
  readonly heading: string;
  readonly losses: readonly Loss[];
  /** Lines after the losses, such as how to avoid them. */
  readonly notes?: readonly string[] | undefined;
}

function backupText(backup: NonNullable<Loss["backup"]>): string {
  if (backup === "none") return "NO BACKUP";
  if (backup === "unknown") return "last backup unknown; see revoada backup list on a master";
  const age = formatAge(backup.startedMs, Date.now());
  const { id, without = [] } = backup;
  const lack = without.length === 0 ? "" : `, but NO BACKUP of ${without.join(", ")}`;
  return `last backup ${age} old${id === undefined ? "" : ` (${id})`}${lack}`;
}

/** The text that {@link confirmLoss} shows, for a dry run. */
export function renderDestruction({ heading, losses, notes = [] }: Destruction): string {
  const items = losses.map(({ what, backup }) => `  ${oneLine(what)}${backup ? `: ${backupText(backup)}` : ""}`);
  const lines = [...(items.length === 0 ? [] : [`${heading}:`]), ...items, ...notes.map(oneLine)];
  return lines.map((line) => `${line}\n`).join("");
}

/** Whether the command line has agreed to any loss, so that a costly preview can be left out. */
export function hasConsent(invocation: Invocation): boolean {
  return consentFlags.some((flag) => invocation.has(flag));
}

/** Whether a person can answer a question. */
export function canAsk({ terminal, stderr }: CliIo): boolean {
  return terminal !== undefined && stderr.isTerminal;
}

/** A terminal delivers a line at a time. */
async function readAnswer({ stdin }: CliIo): Promise<string> {
  for await (const line of stdin) return Buffer.from(line).toString().trim();
  return "";
}

/** Rejects with `NODE_NOT_CONFIRMED` unless the person at the terminal says yes. */
export async function ask(io: CliIo, question: string): Promise<void> {
  io.stderr.write(`${question} [y/N] `);
  const answer = await unlessAborted(readAnswer(io), io.signal).finally(io.closeStdin);
  if (!/^y(es)?$/i.test(answer)) throw new FabricError("NODE_NOT_CONFIRMED", "nothing was changed");
}

/** Shows the losses, and rejects with `NODE_NOT_CONFIRMED` unless the user agrees to them. Without any, it does not ask. */
export async function confirmLoss(invocation: Invocation, destruction: Destruction, question: string): Promise<void> {
  const { io } = invocation;
  const text = renderDestruction(destruction);
  // A program that asks for JSON reads errors as JSON too.
  const isForProgram = outputOf(invocation) !== undefined && !io.stderr.isTerminal;
  if (!isForProgram) io.stderr.write(text);
  if (destruction.losses.length === 0 || hasConsent(invocation)) return;
  if (canAsk(io)) return ask(io, question);
  const refusal = "nothing was changed. To go on without a terminal, add --yes";
  throw new FabricError("NODE_NOT_CONFIRMED", isForProgram ? text + refusal : refusal);
}
