import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { virtualClock } from "@revoada/fabric/memory";
import { expect, test } from "vitest";
import { retryJudge, withoutSecrets } from "../src/core/restic-errors.ts";
import { Restic } from "../src/restic.ts";
import { fakeHost, signal } from "./fake-host.ts";

const location = "s3:https://s3.test/backups";
const environment = { AWS_ACCESS_KEY_ID: "the-key-id", AWS_SECRET_ACCESS_KEY: "up" };
const refused = 'Get "https://s3.test/backups/?location=": dial tcp 192.0.2.1:443: connect: connection refused';
const wrongKey = "The Access Key Id you provided does not exist in our records.";
const snapshot = { id: "1", paths: ["/file"], tags: [] };
const hang = "exec sleep 60";

const attempt = (request: string, cause: string) => `${request} returned error, retrying after 1.5s: ${cause}`;
const print = (...lines: readonly string[]) => `printf '%s\\n' '${lines.join("' '")}' >&2`;
const retrying = (request: string, cause: string) => print(...Array<string>(3).fill(attempt(request, cause)));

/** A restic that runs a script for each of these commands, and succeeds in all others. */
function resticWith(scripts: Record<string, string>, clock = virtualClock()): Restic {
  const path = join(fakeHost().directory, "restic");
  const cases = Object.entries(scripts).map(([verb, script]) => `${verb}) ${script} ;;`);
  writeFileSync(path, `#!/bin/sh\ncase $1 in\n${cases.join("\n")}\nesac\n`, { mode: 0o755 });
  return new Restic(fakeHost({ restic: path, clock }), { location, environment, password: "correct-horse" }, signal);
}

test.for([
  [refused, "connection refused"],
  [wrongKey, wrongKey],
  ["dial tcp: lookup s3.test: no such host", "lookup s3.test: no such host"],
  ["tls: failed to verify certificate: x509: certificate has expired", "certificate has expired"],
])("%s is named while restic still tries, and creates no repository", async ([cause = "", named]) => {
  const script = `${retrying("Stat(<config/>)", cause)}; ${hang}`;
  const restic = resticWith({ unlock: script, snapshots: script });
  const failure = { code: "BACKUP_FAILED", message: expect.stringContaining(named!) };
  await expect(restic.openOrCreate()).rejects.toMatchObject(failure);
  await expect(restic.list()).rejects.toMatchObject(failure);
});

test("a store without keys names the flag that gives them", async () => {
  const fatal = print(
    `Fatal: unable to open repository at ${location}: s3.getCredentials: no credentials found. Use -o`,
  );
  await expect(resticWith({ unlock: `${fatal}; exit 1` }).openOrCreate()).rejects.toThrow(
    /^cannot open the repository s3:.*AWS_ACCESS_KEY_ID.*--variables-file$/,
  );
});

test("a bucket that does not exist is created, but only on request", async () => {
  const restic = resticWith({
    unlock: `${retrying("Stat(<config/>)", "The specified bucket does not exist")}; ${hang}`,
  });
  await expect(restic.unlock()).rejects.toMatchObject({ code: "BACKUP_NO_REPOSITORY" });
  await restic.openOrCreate();
});

test("a command is repeated if restic has lost the error of ssh", async () => {
  const said = print("subprocess ssh: Host key verification failed.");
  const fatal = print("Fatal: unable to start the sftp session, error: EOF");
  const restic = resticWith({ unlock: `[ -e "$0.ran" ] && ${said}; touch "$0.ran"; ${fatal}; exit 1` });
  await expect(restic.unlock()).rejects.toThrow("Host key verification failed");
});

test("a banner or warning of ssh does not keep a repository from being created", async () => {
  const banner = print("subprocess ssh: Access denied to all but staff.");
  const fatal = print("Fatal: unable to open config file: Lstat: file does not exist");
  const restic = resticWith({ unlock: `${banner}; ${fatal}; exit 1` });
  await expect(restic.unlock()).rejects.toMatchObject({ code: "BACKUP_NO_REPOSITORY" });
});

test.for([
  ["is silent fails within a minute", hang, /no answer in 45 s$/],
  ["answers may take longer", "true", /^none$/],
] as const)("a listing from a server that %s", async ([, answer, outcome]) => {
  const clock = virtualClock();
  const mark = join(fakeHost().directory, "mark");
  const snapshots = `touch ${mark}.listing; until [ -e ${mark}.end ]; do sleep 0.01; done; echo []`;
  const restic = resticWith(
    { snapshots, cat: `echo $$ > ${mark}.pid; mv ${mark}.pid ${mark}.probe; ${answer}` },
    clock,
  );
  const result = restic.list().then(() => "none", String);
  await expect.poll(() => existsSync(`${mark}.listing`)).toBe(true);
  await clock.advanceAsync(10_000);
  await expect.poll(() => existsSync(`${mark}.probe`)).toBe(true);
  const probe = `/proc/${readFileSync(`${mark}.probe`, "utf8").trim()}`;
  await expect.poll(() => existsSync(probe)).toBe(answer === hang);
  await clock.advanceAsync(45_000);
  if (answer !== hang) writeFileSync(`${mark}.end`, "");
  expect(await result).toMatch(outcome);
});

test("an outage is waited out once the repository has answered", async () => {
  const restic = resticWith({
    backup: `${retrying("Stat(<config/>)", refused)}; ${retrying("Save(<data/1>)", refused)}`,
  });
  await restic.unlock();
  await expect(restic.writeWhole("file", [], "text")).resolves.toBeUndefined();
});

test.for([
  ["Storage backend has reached its minimum free drive threshold", "BACKUP_FULL"],
  [wrongKey, "BACKUP_FAILED"],
])("%s is not waited out", async ([cause = "", code]) => {
  const restic = resticWith({ backup: `${retrying("Save(<data/1>)", cause)}; ${hang}` });
  await restic.unlock();
  await expect(restic.writeWhole("file", [], "text")).rejects.toMatchObject({ code });
});

test.for([
  [print(`Load(<data/1>, 9, 0) failed: ${wrongKey}`), "BACKUP_FAILED"],
  [print('Load(<data/1>, 9, 0) failed: Get "https://s3.test/backups/data/1": EOF'), "BACKUP_FAILED"],
  [print("Load(<data/1>, 9, 0) failed: The specified key does not exist."), "BACKUP_DAMAGED"],
  [
    print(attempt("List(index)", refused), "List(index) operation successful after 1 retries", "Fatal: invalid data"),
    "BACKUP_DAMAGED",
  ],
])("a read that ends with %s is %s", async ([script, code]) => {
  await using program = resticWith({ dump: `${script}; exit 1` }).reader(snapshot);
  await expect(program.finish()).rejects.toMatchObject({ code });
});

test("a restic that falls silent is reported with its last error", async () => {
  const clock = virtualClock();
  await using program = resticWith({ dump: `${print(attempt("List(index)", refused))}; ${hang}` }, clock).reader(
    snapshot,
  );
  const failure = program.finish().catch(String);
  await expect.poll(() => program.stderr).not.toBe("");
  await clock.advanceAsync(1_800_000);
  expect(await failure).toMatch(/connection refused; no answer in 1800 s$/);
});

test("attempts count for each request, and a timeout is not waited for twice", () => {
  expect(["a", "b", "c"].map((id) => attempt(`Load(<key/${id}>)`, refused)).some(retryJudge(false))).toBe(false);
  expect(retryJudge(false)(attempt("Stat(<config/>)", "dial tcp 192.0.2.1:443: i/o timeout"))).toBe(true);
});

test("messages keep their words and lose all secrets", () => {
  const repository = {
    location: "rest:https://anna:a b/c@backup.test/",
    password: "correct-horse",
    environment: { ...environment, AZURE_ACCOUNT_SAS: "sv=1&sig=abc", AWS_SESSION_TOKEN: "" },
  };
  const text = `lookup up the-key-id correct-horse sv=1&sig=abc "https://s3.test/?Signature=1" ${repository.location} invalid port ":a b"`;
  expect(withoutSecrets(text, repository)).toBe(
    'lookup *** *** *** *** "https://s3.test/" rest:https://anna:***@backup.test/ invalid port',
  );
});
