import { createHash } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { readYaml } from "@revoada/format/internal";
import { adapt } from "./adapt.ts";
import { DebianArchive } from "./debian.ts";
import { buildImages } from "./images.ts";
import { runTool } from "./run-tool.ts";

/** The built suite. */
export interface Suite {
  readonly source: string;
  /** Holds `e2e.test`, `ginkgo`, and the `kubectl` of the same release. */
  readonly bin: string;
  readonly images: string;
  /** The names of all conformance tests. */
  readonly tests: readonly string[];
}

const goVersion = "1.19";

async function buildPrograms(
  cache: string,
  { source, bin }: Omit<Suite, "tests">,
  debian: DebianArchive,
  signal: AbortSignal,
): Promise<void> {
  const tools = join(cache, "go");
  for (const folder of [tools, source, bin]) rmSync(folder, { recursive: true, force: true });
  mkdirSync(dirname(source), { recursive: true });
  await debian.unpack([`golang-${goVersion}-go`, `golang-${goVersion}-src`, "kubernetes-client"], tools);
  await debian.unpackSource("kubernetes", source);
  adapt(source);
  cpSync(join(tools, "usr/bin/kubectl"), join(bin, "kubectl"));

  const GOROOT = join(tools, `usr/lib/go-${goVersion}`);
  const places = { GOROOT, GOPATH: join(cache, "gopath"), GOCACHE: join(cache, "go-cache") };
  const env = {
    ...process.env,
    ...places,
    GO111MODULE: "off",
    GOFLAGS: "-tags=dockerless",
    CGO_ENABLED: "0",
    GOGC: "400",
  };
  const go = (...words: string[]): Promise<string> =>
    runTool([join(GOROOT, "bin/go"), ...words], { cwd: source, env, signal });
  // The tests mostly wait, so optimizing them would cost more than it saves.
  const flags = ["-gcflags=k8s.io/...=-N -l -dwarf=false", "-ldflags=-s -w"];
  await go("test", "-c", "-vet=off", ...flags, "-o", join(bin, "e2e.test"), "./test/e2e");
  const programs = [
    "test/images/agnhost",
    "test/images/nonewprivs",
    "vendor/github.com/onsi/ginkgo/ginkgo",
    "vendor/k8s.io/sample-apiserver",
  ];
  await go("build", ...flags, "-o", `${bin}/`, ...programs.map((path) => `./${path}`));
}

/** Fetches and builds what `cache` lacks. A part is built again when the code that shapes it changes. */
export async function prepareSuite(cache: string, say: (line: string) => void, signal: AbortSignal): Promise<Suite> {
  const paths = {
    source: join(cache, "gopath/src/k8s.io/kubernetes"),
    bin: join(cache, "bin"),
    images: join(cache, "images.tar"),
  };
  const work = join(cache, "work");
  const recipe = createHash("sha256");
  let debian: DebianArchive | undefined;
  const once = async (part: string, shapedBy: string, build: (from: DebianArchive) => Promise<void>): Promise<void> => {
    const stamp = join(cache, `${part}.built`);
    const digest = recipe
      .update(readFileSync(join(import.meta.dirname, shapedBy)))
      .copy()
      .digest("hex");
    if (existsSync(stamp) && readFileSync(stamp, "utf8") === digest) return;
    say(`building the ${part} in ${cache}`);
    rmSync(stamp, { force: true });
    await build((debian ??= await DebianArchive.open(join(work, "apt"), signal)));
    writeFileSync(stamp, digest);
  };
  rmSync(work, { recursive: true, force: true });
  await once("suite", "adapt.ts", (from) => buildPrograms(cache, paths, from, signal));
  await once("images", "images.ts", (from) => buildImages(paths.images, work, { ...paths, debian: from, signal }));
  rmSync(work, { recursive: true, force: true });

  const list = readFileSync(join(paths.source, "test/conformance/testdata/conformance.yaml"), "utf8");
  const entries = [...readYaml(list)].flatMap(({ value }) => value as readonly { readonly codename: string }[]);
  return { ...paths, tests: entries.map(({ codename }) => codename) };
}
