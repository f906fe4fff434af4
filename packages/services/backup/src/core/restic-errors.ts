/** Reads the standard error of restic. Since 0.17 it repeats a failed request for 15 minutes, and prints a line for each attempt. */
import { withoutCredentials } from "./orders.ts";
import type { BackupRepository } from "./types.ts";

const retry = /^(\w+\(.*?\)) (?:returned error, retrying after \S+|failed): (.*)/;
const recovery = /^(\w+\(.*?\)) operation successful after/;
/** The third attempt fails after about three seconds. */
const maxAttempts = 3;
/** A shorter secret is also a part of ordinary words. */
const minDistinctLength = 8;

/** An SFTP server has no code of its own for a full disk. */
export const noRoom: RegExp =
  /no space left|quota|insufficient storage|storage ?full|minimum free (disk|drive)|cap exceeded|\((413|507)\)|SSH_FX_FAILURE/i;
const refusal = /access key|signature we calculated|access denied|\(40[13]\)|x509:|read-only file system/i;
const outage =
  /\b(dial|read|write) (tcp|udp)|\b(Get|Head|Put|Post) "http|\(5\d\d\)|ssh command exited|start the sftp session/;
/** ssh also prints banners and warnings when it connects. */
const linesOfSsh = /^subprocess .*/gm;

/** True if the server could not be asked or has refused, which says nothing about the repository's files. */
export function isAccessFailure(text: string): boolean {
  const own = text.replaceAll(linesOfSsh, "");
  return refusal.test(own) || outage.test(own);
}

/**
 * Returns a reader of lines, which answers true when further attempts are not worth the wait.
 * `isPatient` waits out an outage, but not a full disk or a refusal.
 */
export function retryJudge(isPatient: boolean): (line: string) => boolean {
  const attempts = new Map<string, number>();
  return (line) => {
    attempts.delete(recovery.exec(line)?.[1] ?? "");
    const [, request, cause = ""] = retry.exec(line) ?? [];
    if (request === undefined || (isPatient && !refusal.test(cause) && !noRoom.test(cause))) return false;
    const count = (attempts.get(request) ?? 0) + 1;
    attempts.set(request, count);
    // Each attempt of this kind takes half a minute.
    return count >= maxAttempts || cause.includes("i/o timeout");
  };
}

/** The lines that tell why it has failed: of its attempts, only the last of a request that never succeeded. */
export function finalLines(stderr: string): readonly string[] {
  const lines = stderr
    .replace(/^\{.*"message":"(.*)"\}$/m, (_, message: string) =>
      message.replaceAll("\\n", "\n").replaceAll('\\"', '"'),
    )
    .replace(/\n(Is there a repository|github\.com\/|main\.|the `unlock`)[^]*/, "")
    .replaceAll("Fatal: ", "")
    .split("\n");
  const recovered = new Set(lines.map((line) => recovery.exec(line)?.[1]).filter((request) => request !== undefined));
  const last = lines.findLastIndex((line) => retry.test(line) && !recovered.has(retry.exec(line)?.[1] ?? ""));
  return lines.flatMap((line, at) => {
    const [, request, cause] = retry.exec(line) ?? [];
    // Since 0.19 the location follows an error, on a line of its own.
    if (request === undefined) return recovery.test(line) || /^("?(\w+:\S|\/)\S*)?$/.test(line) ? [] : line;
    // The wording of a restic that does not repeat this request.
    const subject = request === "Stat(<config/>)" ? "unable to open config file" : request;
    return at !== last || lines.slice(at + 1).some((later) => later.includes(cause ?? ""))
      ? []
      : `${subject}: ${cause}`;
  });
}

/** Hides the passwords, the keys among the variables, and the queries of URLs, which may be signed. */
export function withoutSecrets(text: string, { location, password, environment }: BackupRepository): string {
  const inLocation = /\/\/[^/:]*:(.+)@/.exec(location)?.[1];
  const secrets = Object.entries({ ...environment, password })
    .flatMap(([name, value]) => (/key|secret|pass|token|_sas$/i.test(name) ? value : []))
    .concat(inLocation ?? [])
    .filter((secret) => secret !== "")
    .toSorted((one, other) => other.length - one.length);
  const hide = (rest: string, secret: string): string =>
    secret.length < minDistinctLength
      ? rest.replaceAll(new RegExp(`(?<![a-z\\d])${RegExp.escape(secret)}(?![a-z\\d])`, "gi"), "***")
      : rest.replaceAll(secret, "***");
  return withoutCredentials(secrets.reduce(hide, text))
    .replaceAll(/(https?:\/\/[^\s?"]*)\?[^\s"]*/g, "$1")
    // Go quotes the piece of a password that makes a URL invalid.
    .replaceAll(/(invalid (?:port|URL escape)) "[^"]*"/g, "$1");
}
