import { type FileHandle, open } from "node:fs/promises";
import { join } from "node:path";
import { FabricError, isFabricError } from "@revoada/fabric";
import { messageOf, unlessMissing } from "@revoada/utils";
import { bareLine, chunkBytes, listFiles, readHead } from "./files.ts";
import { type AuditTrust, type AuditVerdict, Verifier } from "./verifier.ts";

const maxAttempts = 10;

/** Verifies the lines of any sink, oldest first, and its head if it keeps one. Rejects with `FABRIC_INVALID_VALUE` for a malformed anchor. */
export async function verifyAuditLines(
  lines: AsyncIterable<string> | Iterable<string>,
  options: AuditTrust & { readonly head?: string },
): Promise<AuditVerdict> {
  const verifier = new Verifier(options, options.head);
  let count = 0;
  for await (const line of lines) verifier.add(bareLine(line), `line ${++count}`);
  return verifier.finish();
}

/** Verifies the directory of a file sink, which may be in use. Rejects with `AUDIT_UNREADABLE` or `FABRIC_INVALID_VALUE`. */
export async function verifyAuditDirectory(directory: string, trust: AuditTrust): Promise<AuditVerdict> {
  for (let attempt = 1; ; attempt++) {
    const files = new Map<string, FileHandle>();
    try {
      const head = await readHead(directory);
      for (const name of await listFiles(directory)) {
        const file = await open(join(directory, name)).catch(unlessMissing);
        if (file !== undefined) files.set(name, file);
      }
      if (head === "" && files.size === 0) throw new Error("it has no log files");
      // A rotation moves the head before it deletes files.
      if (attempt < maxAttempts && head !== (await readHead(directory))) continue;
      return await verifyFiles([...files], new Verifier(trust, head));
    } catch (cause) {
      if (isFabricError(cause)) throw cause;
      const message = `cannot read an audit log in ${directory}: ${messageOf(cause)}`;
      throw new FabricError("AUDIT_UNREADABLE", message, { cause });
    } finally {
      await Promise.all([...files.values()].map((file) => file.close()));
    }
  }
}

async function verifyFiles(
  files: readonly (readonly [string, FileHandle])[],
  verifier: Verifier,
): Promise<AuditVerdict> {
  for (const [name, file] of files) {
    let rest = "";
    let count = 0;
    for await (const chunk of file.createReadStream({ encoding: "utf8" }) as AsyncIterable<string>) {
      const lines = (rest + chunk).split("\n");
      rest = lines.pop()?.slice(0, chunkBytes) ?? "";
      for (const line of lines) verifier.add(bareLine(line), `${name}:${++count}`);
    }
    if (rest === "") continue;
    if (name === files.at(-1)?.[0]) verifier.note(`${name} ends in an unfinished line, which is not checked`);
    else verifier.problem(`${name}:${count + 1}: the line is cut off`);
  }
  return verifier.finish();
}
