import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  auditKey,
  type AuditLog,
  type AuditLogOptions,
  type AuditTrust,
  fileSink,
  openAuditLog,
  verifyAuditDirectory,
} from "@revoada/audit";
import { virtualClock } from "@revoada/fabric/memory";
import { onTestFinished } from "vitest";

export const newKey = () => auditKey(generateKeyPairSync("ed25519").privateKey);
export const key = newKey();

export function put(log: AuditLog, count: number): void {
  const auditor = log.auditor("shop");
  for (let index = 0; index < count; index++)
    auditor.record({ caller: "anna", verb: "put", resource: `café/${index}`, outcome: "ok" });
}

/** A log's directory. Time stands still, so a log that is not closed is like one that crashed. */
export function place(maxBytes?: number) {
  const directory = mkdtempSync(join(tmpdir(), "revoada-audit-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const open = (options: Partial<AuditLogOptions> = {}) =>
    openAuditLog({ sink: fileSink({ directory, maxBytes }), key, clock: virtualClock(), ...options });
  const files = () =>
    readdirSync(directory)
      .filter((name) => name.endsWith(".jsonl"))
      .map((name) => join(directory, name));
  return {
    ...{ directory, open, files },
    head: join(directory, "head.json"),
    async run(count: number, options?: Partial<AuditLogOptions>) {
      await using log = open(options);
      put(log, count);
    },
    edit(change: (lines: string[]) => string[]) {
      const path = files().at(-1)!;
      writeFileSync(path, `${change(readFileSync(path, "utf8").trimEnd().split("\n")).join("\n")}\n`);
    },
    verify: (trust: Partial<AuditTrust> = {}) => verifyAuditDirectory(directory, { keys: [key.id], ...trust }),
  };
}
