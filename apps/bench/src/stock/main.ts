/** `pnpm stock`: follows the getting-started page with the `.deb` on a stock Debian under QEMU, and goes on to the package's removal. */
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, join } from "node:path";
import { parseArgs } from "node:util";
import { pathOf } from "@revoada/harness";
import { steps } from "./steps.ts";

const names = Object.keys(steps);
const caches = join(process.env["XDG_CACHE_HOME"] ?? join(homedir(), ".cache"), "revoada-stock");
const suites = ["trixie", "forky"];
const programs = ["busybox", "curl", "kubectl", "mmdebstrap", "qemu-img", "qemu-system-x86_64", "ssh"];

const usage = `Usage: pnpm stock [flags]

  --package FILE   the .deb for amd64 (default: one that is built now)
  --suite NAME     trixie, which is Debian 13 and the default, or forky, its testing suite
  --from STEP      resume with the guest that an earlier run saved before this step
  --until STEP     stop after this step

Steps: ${names.join(", ")}
Needs root on Debian, and ${programs.join(", ")}. The guest is kept in ${caches}.
`;

function refuse(why: string): never {
  process.stderr.write(`${why}\n\n${usage}`);
  process.exit(2);
}

function run(program: string, ...words: readonly string[]): string {
  return execFileSync(program, words, { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] }).trim();
}

function readFlags() {
  const text = { type: "string" } as const;
  try {
    return parseArgs({ options: { package: text, suite: text, from: text, until: text, help: { type: "boolean" } } })
      .values;
  } catch (error) {
    return refuse((error as Error).message);
  }
}

/** Puts the package into `release/`, as a clone has it, and a copy with a higher version beside that. Fetches what they depend on. */
function preparePackages(given: string | undefined): void {
  const release = join(workstation, "release");
  rmSync(release, { recursive: true, force: true });
  const builder = join(import.meta.dirname, "../../../../tools/package/main.ts");
  if (given === undefined) run(process.execPath, builder, "--quick", "--output", release);
  else cpSync(given, join(release, basename(given)));
  const deb = join(release, readdirSync(release).find((name) => name.endsWith(".deb")) ?? "");
  const unpacked = join(workstation, "newer");
  rmSync(unpacked, { recursive: true, force: true });
  run("dpkg-deb", "--raw-extract", deb, unpacked);
  const control = join(unpacked, "DEBIAN/control");
  writeFileSync(control, readFileSync(control, "utf8").replace(/^Version: .*/m, "$&+newer"));
  run("dpkg-deb", "-Znone", "--build", unpacked, join(workstation, "newer.deb"));
  rmSync(unpacked, { recursive: true });
  run(join(import.meta.dirname, "mirror.sh"), cache, deb, "ufw");
}

const { suite = "trixie", from = "boot", until = "remove", help, package: given } = readFlags();
if (help === true) {
  process.stdout.write(usage);
  process.exit(0);
}
if (!suites.includes(suite)) refuse(`the suite ${suite} is none of ${suites.join(", ")}`);
const cache = join(caches, suite);
const workstation = join(cache, "run");
const chosen = names.slice(names.indexOf(from), names.indexOf(until) + 1);
if (chosen[0] !== from || chosen.at(-1) !== until) refuse(`there are no steps from ${from} until ${until}`);
if (given !== undefined && !chosen.includes("install")) refuse("--package needs the step install");
if (given !== undefined && !(given.endsWith(".deb") && existsSync(given))) refuse(`${given} is no .deb file`);
if (process.getuid?.() !== 0) refuse("this is not root");
const missing = programs.filter((name) => pathOf(name) === "");
if (missing.length > 0) refuse(`missing: ${missing.join(", ")}`);
if (from !== "boot" && !existsSync(join(workstation, "disk.qcow2"))) refuse("there is no earlier run");

mkdirSync(workstation, { recursive: true });
console.log(`preparing the guest in ${cache}`);
run(join(import.meta.dirname, "debian.sh"), cache, suite);
if (chosen.includes("install")) preparePackages(given);

// Nothing leads out of the network namespace, and QEMU ends with the process namespace.
const namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];
const scenario = [process.execPath, ...process.execArgv, join(import.meta.dirname, "scenario-main.ts")];
const { status } = spawnSync("unshare", [...namespaces, ...scenario, cache, ...chosen], { stdio: "inherit" });
process.exitCode = status ?? 1;
