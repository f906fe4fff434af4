/** Copies the plugin out of each page into an empty folder, types the page's commands, and then uses the plugin as a client would. */
import { execFile, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import type { TopologyPackage } from "@revoada/fabric";
import { topologyStrategyContract } from "@revoada/fabric/contract/topology-strategy";
import { deadlineMs, program } from "@revoada/harness";
import { expect, test } from "vitest";
import { workspace } from "./daemons.ts";
import { readLog, watchLogs } from "./logs.ts";

/** The pages use fixed ports. The daemons end with the shell, which is the first process of the namespace. */
const isolated = ["--map-root-user", "--net", "--pid", "--mount-proc", "--fork", "--kill-child"];
const canRun = spawnSync("unshare", [...isolated, "sh", "-c", "ip link set lo up && curl --version"]).status === 0;

/** `revoada up` gets a terminal of its own, and the reader goes on once its log says that it is up. */
const prelude = `
  set -e
  trap 'tail -n 20 daemon.log last >&2' ERR
  ip link set lo up
  eventually() {
    local end=$((SECONDS + ${deadlineMs / 1000}))
    until eval "$1" >last 2>&1; do [ $SECONDS -lt $end ] || return 1; sleep 0.1; done
  }
  revoada() {
    if [ "$1" != up ]; then ${program.join(" ")} "$@"; return; fi
    ${program.join(" ")} "$@" >>daemon.log 2>&1 &
    daemons=$((daemons + 1))
    eventually '[ $(grep -c "the node is up" daemon.log) = $daemons ]'
    if grep -qs ^faces: revoada.yaml; then eventually 'grep "serving a face" daemon.log'; fi
  }`;

/** The files and commands of a page, up to the end of its section "Run it". */
function scriptOf(page: string): string {
  const text = readFileSync(join(import.meta.dirname, "../../../../docs", page), "utf8");
  const guide = text.slice(0, text.indexOf("\n## ", text.indexOf("\n## Run it\n") + 1));
  const blocks = [...guide.matchAll(/(?:Put this into `(\S+)`:\n\n)?^```(\w+)\n(.*?)^```$/gms)];
  return blocks
    .map(([, path, language, code = ""]) => {
      if (path !== undefined) return `cat >${path} <<'END_OF_FILE'\n${code}END_OF_FILE\n`;
      expect(language, `${page} does not say where this goes:\n${code}`).toBe("sh");
      return code.replaceAll(/^(\S.*?) +#.* exits with (\d)$/gm, "code=0; $1 || code=$$?; [ $$code = $2 ]");
    })
    .join("");
}

/** Types a page and then `checks`. Gives the output of each. */
async function type(page: string, checks: string) {
  const folder = workspace();
  watchLogs(() => ({ daemons: readLog(join(folder, "daemon.log")) }));
  const separator = "== the page has ended\n";
  writeFileSync(join(folder, "script"), `${prelude}\n${scriptOf(page)}printf '${separator}'\n${checks}`);
  const env = { PATH: process.env["PATH"], HOME: folder, NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"] };
  const options = { cwd: folder, env, timeout: 180_000, killSignal: "SIGKILL" } as const;
  const { stdout } = await promisify(execFile)("unshare", [...isolated, "bash", "script"], options);
  const [typed, checked] = stdout.split(separator);
  return { folder, typed, checked };
}

test.skipIf(!canRun)("the face of faces.md keeps what its users write, and refuses others", async () => {
  const { typed, checked } = await type(
    "faces.md",
    `ask() { curl -s -w '%{http_code}\\n' -H "Authorization: Bearer $1" -X $2 http://127.0.0.1:8500/$3; }
    ask "$(revoada credential create --user ben --audience lamps)" GET porch
    ask "$token" GET cellar
    ask "$(revoada credential create --user eve --audience other)" PUT porch/off
    ask "" GET porch
    revoada health >last`,
  );
  expect(typed).toMatch(/face +Lamps 1 at http:\/\/127.0.0.1:8500\n[^]*porch is on\nporch is on\n$/);
  expect(checked).toMatch(/^porch is on\n200\ncellar is off\n200\n(a token .*\n401\n){2}$/);
});

test.skipIf(!canRun)("the topology of topologies.md gives each node its role, and follows the contract", async () => {
  const { folder, checked = "" } = await type(
    "topologies.md",
    `eventually 'revoada status | grep observer'
    revoada status -o json`,
  );
  const { members } = JSON.parse(checked) as { members: readonly { name: string; role: string }[] };
  const roles = Object.fromEntries(members.map(({ name, role }) => [name, role]));
  expect(roles).toEqual({ attic: "master", shed: "worker", rented: "observer" });
  const plugin = (await import(join(folder, "node_modules/home-first/index.js"))) as TopologyPackage;
  for (const { run } of topologyStrategyContract(() => plugin.topology({ name: "own", parameters: new Map() })))
    await run();
});

test.skipIf(!canRun)(
  "the service of services.md answers calls, and fails health until the door is closed",
  async () => {
    const { typed, checked } = await type("services.md", "revoada call door.set state=closed; revoada health");
    expect(typed).toMatch(/door +cellar is closed\n[^]*door\.set [^]*door +cellar is open\n[^]*door\.set +ok .*open/);
    expect(typed).toContain("opening 1 of all doors\n");
    expect(checked).toMatch(/^cellar is closed\n[^]*healthy/);
  },
);
