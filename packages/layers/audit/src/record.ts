import type { AuditEvent, Auditor, AuditOutcome, Clock } from "@revoada/fabric";
import { isRecord } from "@revoada/utils";

/** A call as the log holds it. A gap has the face `audit`, the verb `gap` and its cause as `code`. */
export interface AuditRecord extends AuditEvent {
  /** Its place in the log, from 1. Seals have numbers too. */
  readonly seq: number;
  /** RFC 3339 in UTC, with milliseconds. */
  readonly time: string;
  readonly face: string;
  /** How many calls a gap stands for, if that is known. */
  readonly lost?: number | undefined;
}

export const outcomes: readonly AuditOutcome[] = ["ok", "failed", "denied", "unauthenticated"];

const maxNameLength = 256;
const maxResourceLength = 1024;
/** JSON Web Tokens and join tokens, which a user may paste where a name belongs. */
const credentials = /eyJ[\w-]{8,}\.eyJ[\w.-]*|rvd1[\w-]{64,}/g;
const invisible = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;
const needsCare = /[^ !#-[\]-~]|eyJ|rvd1/;

/** Makes a text safe to keep and to print. */
function clean(text: string, maxLength: number): string {
  const safe = text
    .slice(0, 2 * maxLength)
    .replaceAll(credentials, "[credential]")
    .replaceAll(invisible, (character) => `\\u{${character.codePointAt(0)?.toString(16)}}`);
  return (safe.length > maxLength ? `${safe.slice(0, maxLength - 1)}…` : safe).toWellFormed();
}

function textField(prefix: string, value: unknown, maxLength = maxNameLength): string {
  if (typeof value !== "string") return "";
  const isPlain = value.length <= maxLength && !needsCare.test(value);
  return isPlain ? `${prefix}"${value}"` : prefix + JSON.stringify(clean(value, maxLength));
}

function numberField(prefix: string, value: number | undefined): string {
  return Number.isSafeInteger(value) ? `${prefix}${value}` : "";
}

/** An auditor that encodes each call as an entry for `AuditLog.append`. It may run in another thread than the log. */
export function encodingAuditor(face: string, clock: Pick<Clock, "wallMs">, emit: (entry: string) => void): Auditor {
  const faceField = textField(',"face":', face);
  let startMs = Number.NaN;
  let start = "";
  return {
    record(event) {
      const nowMs = clock.wallMs();
      if (nowMs !== startMs) [startMs, start] = [nowMs, `"time":"${new Date(nowMs).toISOString()}"${faceField}`];
      emit(
        start +
          textField(',"caller":', event.caller) +
          textField(',"as":', event.as) +
          textField(',"from":', event.from) +
          textField(',"verb":', event.verb) +
          textField(',"resource":', event.resource, maxResourceLength) +
          `,"outcome":"${outcomes.includes(event.outcome) ? event.outcome : "failed"}"` +
          textField(',"code":', event.code) +
          numberField(',"revision":', event.revision) +
          numberField(',"bytes":', event.bytes),
      );
    },
  };
}

export function isUnauthenticated(entry: string): boolean {
  return entry.includes(',"outcome":"unauthenticated"');
}

export function gapEntry(time: string, cause: string, lost?: number): string {
  const code = clean(cause, maxNameLength);
  return JSON.stringify({ time, face: "audit", verb: "gap", outcome: "failed", code, lost }).slice(1, -1);
}

export function isGap({ face, verb }: AuditRecord): boolean {
  return face === "audit" && verb === "gap";
}

/** The record in a parsed line from an untrusted source, with texts that are safe to print. Undefined for a seal or anything else. */
export function parseAuditRecord(value: unknown): AuditRecord | undefined {
  if (!isRecord(value) || !outcomes.includes(value["outcome"] as AuditOutcome)) return undefined;
  const record: Record<string, unknown> = { seq: 0, time: "", face: "", verb: "" };
  for (const name of ["time", "face", "caller", "as", "from", "verb", "resource", "outcome", "code"]) {
    const text = value[name];
    if (typeof text !== "string") continue;
    record[name] = text.length > maxResourceLength || needsCare.test(text) ? clean(text, maxResourceLength) : text;
  }
  for (const name of ["seq", "revision", "bytes", "lost"])
    if (Number.isSafeInteger(value[name])) record[name] = value[name];
  return record as unknown as AuditRecord;
}
