import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { applyCommand } from "../src/cli/commands/apply.ts";
import { composeCommands } from "../src/cli/commands/compose.ts";
import { parseCommandLine } from "../src/cli/parse.ts";
import { runCli } from "../src/cli/run.ts";
import { endpointOf } from "../src/kubernetes/kubeconfig.ts";
import { captureIo, temporaryDirectory } from "./helpers.ts";

/** A user whose home, path and working directory hold only these files. */
function userWith(files: Record<string, string>, variables: Record<string, string> = {}) {
  const directory = temporaryDirectory();
  for (const [name, text] of Object.entries(files)) writeFileSync(join(directory, name), text, { mode: 0o755 });
  const places = ["PATH", "HOME", "DOCKER_CONFIG", "REVOADA_DATA_DIR"].map((name) => [name, directory]);
  return captureIo({ workingDirectory: directory, environment: { ...Object.fromEntries(places), ...variables } });
}

async function failureOf(line: string, io = userWith({})): Promise<string> {
  expect(await runCli(line.split(" "), [...composeCommands, applyCommand], io)).not.toBe(0);
  return io.err();
}

test.each([
  [
    "-f a.yaml -fb.yaml -p up up -d -f c.yaml",
    { file: ["a.yaml", "b.yaml", "c.yaml"], "project-name": ["up"], detach: ["true"] },
    [],
  ],
  ["-f - logs -f web", { file: ["-"], follow: ["true"] }, ["web"]],
  ["exec -T db psql -p 5432 -h db --help", { "no-tty": ["true"] }, ["db", "psql", "-p", "5432", "-h", "db", "--help"]],
  ["exec db -- rm -- -x", {}, ["db", "rm", "--", "-x"]],
])("compose %s is read as Compose reads it", (line, flags, positional) => {
  expect(parseCommandLine(["compose", ...line.split(" ")], composeCommands)).toEqual({
    type: "run",
    command: expect.anything(),
    flags: new Map(Object.entries(flags)),
    arguments: positional,
  });
});

test.each([
  ["compose --profle x up", "--profile"],
  ["compose -f", "-f needs a value"],
  ["compose -p My.App down", "lower-case"],
  ["compose up --wait-timeout soon", "expected a duration"],
  ["compose convert", "which is not installed. Install"],
  ["compose -p shop ps", "set KUBECONFIG"],
])("%s says what is wrong", async (line, message) => {
  expect(await failureOf(line)).toContain(message);
});

test("an old Compose is named with its version", async () => {
  const io = userWith({ docker: "#!/bin/sh\nexit 1", "docker-compose": "#!/bin/sh\necho 1.29.2" });
  expect(await failureOf("compose up", io)).toContain("but docker-compose is 1.29.2. Install");
});

test("a misspelt KUBECONFIG does not select another cluster", async () => {
  expect(await failureOf("compose -p shop down", userWith({}, { KUBECONFIG: "typo" }))).toMatch(
    /CLI_FILE_UNAVAILABLE.*typo/,
  );
});

test.each([
  "name: a\nservices:\n  web: { image: a }",
  "\ufeffservices:\r\n  web: !reset {}\r\n",
  '{"services": {"web": {}}}',
])("apply points %j to compose", async (text) => {
  expect(await failureOf("apply -f app.yml", userWith({ "app.yml": text }))).toContain("revoada compose up -f app.yml");
});

function endpointWith(user: object) {
  const io = userWith({ token: "from-file\r\n", plugin: `#!/bin/sh\necho '{"status": {"token": "'$1$WORD'"}}'` });
  const first = { "current-context": "home", users: [{ name: "anna", user }] };
  const second = {
    "current-context": "work",
    contexts: [{ name: "home", context: { cluster: "home", user: "anna", namespace: "shop" } }],
    clusters: [{ name: "home", cluster: { server: "https://192.0.2.1:6443" } }],
    users: [{ name: "anna", user: { token: "shadowed" } }],
  };
  const files = [first, second].map((one) => ({
    path: join(io.workingDirectory, "config"),
    text: JSON.stringify(one),
  }));
  return endpointOf(files, undefined, io);
}

test.each([
  [{ tokenFile: "token" }, { token: "from-file" }],
  [
    { "client-certificate-data": btoa("c"), "client-key-data": btoa("k") },
    { token: undefined, cert: "c", key: "k" },
  ],
  [{ exec: { command: "./plugin", args: ["a"], env: [{ name: "WORD", value: "b" }] } }, { token: "ab" }],
])("the first kubeconfig's user %j gives the credentials", async (user, credentials) => {
  expect(await endpointWith(user)).toMatchObject(credentials);
});

test("a kubeconfig that impersonates is refused, not used with the full rights", async () => {
  await expect(endpointWith({ token: "admin", as: "guest" })).rejects.toThrow("as of user anna is not supported");
});
