/** Lists each pinned outside version beside the newest, for the steps of a release. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { readSource, sourceFiles } from "./workspace.ts";

type Source = "conda" | "github" | "image" | "npm";

export interface Pin {
  readonly source: Source;
  readonly name: string;
  readonly version: string;
}

/** Resolves with a program's output. */
type Run = (command: readonly string[]) => Promise<string>;

/** Each source is asked through its usual client, which brings the user's mirrors, proxies and logins. */
const clients: Readonly<Record<Source, { command: (name: string) => string[]; versions: RegExp }>> = {
  conda: {
    command: (name) => ["micromamba", "search", "--json", "--override-channels", "--channel", "conda-forge", name],
    versions: /"version": *"([^"]+)"/g,
  },
  github: {
    command: (name) => ["git", "ls-remote", "--tags", "--refs", `https://github.com/${name}`],
    versions: /refs\/tags\/(\S+)/g,
  },
  image: { command: (name) => ["skopeo", "list-tags", `docker://${name}`], versions: /"([^"]+)"/g },
  npm: { command: (name) => ["npm", "view", name, "version"], versions: /(\S+)/g },
};

/** A pattern has the group `version`, and `name` unless the name is given. Throws if it finds nothing, so that a pin that moves is not forgotten. */
function pinsIn(source: Source, text: string, pattern: RegExp, name?: string): readonly Pin[] {
  const found = [...text.matchAll(pattern)].map(({ groups = {} }) => ({
    source,
    name: name ?? groups["name"] ?? "",
    version: groups["version"] ?? "",
  }));
  if (found.length === 0) throw new Error(`no pin of ${source} matches ${pattern}`);
  return found;
}

function textBelow(folders: readonly string[], pattern: RegExp): string {
  return folders.flatMap((folder) => sourceFiles(folder, (path) => pattern.test(path)).map(readSource)).join("\n");
}

/** The pins, read from the files that use them. */
export function readPins(): readonly Pin[] {
  const install = readSource(".ci/install").replaceAll("\\\n", " ");
  // The second Gitea is an earlier one on purpose.
  const conda = (install.match(/^conda=\([^)]*\)|^[^#\n]*micromamba .*|^install_gitea \S+ gitea /gm) ?? []).join("\n");
  const catalog = /^catalog:\n(?: .*\n)+/m.exec(readSource("pnpm-workspace.yaml"))?.[0] ?? "";
  const kubernetes = readSource("packages/pods/workload/src/contract/kubernetes-version.ts");
  const programs = textBelow(["apps/node/src", "packages"], /\/src\/.*\.ts$/);
  const all = [
    ...pinsIn("image", textBelow(["apps/node/src/manifests"], /\.yaml$/), /image: (?<name>\S+):(?<version>\S+)/g),
    ...pinsIn(
      "image",
      programs,
      /Image = "(?<name>(?:docker|ghcr|quay|registry\.k8s)\.io\/[\w./-]+):(?<version>v?\d[^"]*)"/g,
    ),
    ...pinsIn("github", kubernetes, /text: "(?<version>[^"]+)"/g, "kubernetes/kubernetes"),
    ...pinsIn("github", textBelow([".github"], /\.ya?ml$/), /uses: (?<name>[\w-]+\/[\w.-]+)\S*@(?<version>\S+)/g),
    ...pinsIn("conda", conda, /(?<=[\s("'])(?<name>[a-z][\w.-]*)==?(?<version>\d[\w.]*)/g),
    ...pinsIn("npm", readSource("tools/package/node-binary.ts"), /nodeVersion = "(?<version>[^"]+)"/g, "node"),
    ...pinsIn("npm", readSource("package.json"), /"packageManager": "(?<name>\w+)@(?<version>[^"]+)"/g),
    ...pinsIn("npm", readSource("tools/publish/verdaccio.ts"), /const version = "(?<version>[^"]+)"/g, "verdaccio"),
    ...pinsIn("npm", catalog, /^ +"?(?<name>[^\s":]+)"?: "?(?<version>\d[^\s"]*)/gm),
    ...pinsIn("npm", readSource("site/package.json"), /^ {4}"(?<name>[^"]+)": "(?<version>\d[^"]*)"/gm),
  ];
  return [...new Map(all.map((pin) => [Object.values(pin).join(), pin])).values()];
}

function numbersOf(version: string): readonly number[] {
  return version.replace(/^v/, "").split(".").map(Number);
}

/** Compares as many numbers as `pinned` has: `v6` follows every 6.x. */
function compare(pinned: string, other: string): number {
  const theirs = numbersOf(other);
  const differences = numbersOf(pinned).map((number, place) => number - (theirs[place] ?? 0));
  return differences.find((difference) => difference !== 0) ?? 0;
}

const release = /^v?\d+(\.\d+)*$/;

/** The newest release of a pin, and the verdict: `current`, `BEHIND`, or `UNKNOWN` with the reason. */
export async function checkPin({ source, name, version }: Pin, run: Run): Promise<readonly [string, string]> {
  const { command, versions } = clients[source];
  try {
    const offered = Array.from((await run(command(name))).matchAll(versions), ([, found = ""]) => found);
    const newest = offered
      .filter((one) => release.test(one))
      .toSorted((one, other) => compare(one, other) || -compare(other, one))
      .at(-1);
    if (newest === undefined) return ["?", "UNKNOWN: it lists no release"];
    if (!release.test(version)) return [newest, "UNKNOWN: the pin is no plain version"];
    const order = compare(version, newest);
    if (order > 0) return [newest, "UNKNOWN: the source lacks the pinned version"];
    return [newest, order < 0 ? "BEHIND" : "current"];
  } catch (error) {
    return ["?", `UNKNOWN: ${(error as Error).message.split("\n")[0]}`];
  }
}

async function runClient([program = "", ...words]: readonly string[]): Promise<string> {
  const env = { ...process.env, GIT_TERMINAL_PROMPT: "0" };
  return (await promisify(execFile)(program, words, { env, timeout: 120_000, maxBuffer: 2 ** 26 })).stdout;
}

// Arguments select pins by their source or name.
if (import.meta.main) {
  const wanted = process.argv.slice(2);
  for (const pin of readPins()) {
    if (wanted.length > 0 && !wanted.includes(pin.source) && !wanted.includes(pin.name)) continue;
    const [newest, verdict] = await checkPin(pin, runClient);
    console.log(pin.source.padEnd(7), pin.name.padEnd(32), pin.version.padEnd(10), newest.padEnd(10), verdict);
  }
}
