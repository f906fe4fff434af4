/** Today's daemon opens the data directory of each release. `../testdata/stored/README.md` describes them. */
import { execFile, execFileSync, spawnSync } from "node:child_process";
import { globSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { blake3Attestor, identityFromSeed } from "@revoada/attest-blake3";
import { eventually, repository } from "@revoada/harness";
import { describe, expect, onTestFinished, test } from "vitest";
import { connectNode } from "../../src/client.ts";
import { archives, daemonFlags, isAtLeast, mountPoint, type StoredNode } from "../stored/stored-node.ts";
import { survey } from "../stored/survey.ts";
import { revoada } from "./cli.ts";
import { LocalNode, workspace } from "./daemons.ts";

const releases = globSync("*.tar.gz", { cwd: archives })
  .map((name) => basename(name, ".tar.gz"))
  .toSorted();
const lastRelease: string = JSON.parse(readFileSync(join(repository, "tools/last-release.json"), "utf8")).version;
const canRun = spawnSync("unshare", ["--mount", "--net", "sh", "-ec", "etcdctl version; restic version"]).status === 0;

function unpack(release: string): string {
  const folder = workspace();
  execFileSync("tar", ["-xzf", join(archives, `${release}.tar.gz`), "-C", folder]);
  return folder;
}

/** In namespaces, so that the stored addresses and paths lead to nothing of this machine. */
function startDaemon(release: string, folder: string): LocalNode {
  const isolate = `ip link set lo up; mount --bind "$0" ${mountPoint}; exec "$@"`;
  const node = new LocalNode(join(folder, "data"), ["unshare", "--mount", "--net", "sh", "-ec", isolate, folder]);
  node.daemon.start(daemonFlags(release));
  return node;
}

async function open(release: string, folder: string): Promise<StoredNode> {
  const node = startDaemon(release, folder);
  await node.until(({ consensus }) => consensus.quorum);
  const client = await connectNode(node.directory);
  onTestFinished(() => client[Symbol.asyncDispose]());
  // A linearizable read waits for the log's tail to be applied. The identity and the chain are read without that.
  await client.face.list({ kind: "Widget" });
  const etcdctl = ["--net", `--target=${node.daemon.pid}`, "etcdctl"];
  return {
    release,
    client,
    etcdctl: async (line) => (await promisify(execFile)("nsenter", [...etcdctl, ...line.split(" ")])).stdout,
    revoada: async (line) => {
      const { code, out, err } = await revoada(...line.split(" "), "--data-dir", node.directory);
      if (code !== 0 && !out.startsWith("{")) throw new Error(`revoada ${line}: ${out}${err}`);
      return out;
    },
  };
}

/** What that release has answered last. */
const recordedIn = (folder: string) => JSON.parse(readFileSync(join(folder, "survey.json"), "utf8"));

test("the last release has a stored data directory", () => {
  expect(releases).toContain(lastRelease);
});

describe.skipIf(!canRun)("a stored data directory", () => {
  test.for(releases)("of %s opens whole, and that release's token and snapshot are read", async (release) => {
    const folder = unpack(release);
    const recorded = recordedIn(folder);
    const node = await open(release, folder);
    // Faces and services answer a moment after the log does.
    expect(await eventually(() => survey(node)), "lost write").toMatchObject(recorded);
    if (isAtLeast(release, "0.3.0")) await node.revoada("audit verify");

    const token = blake3Attestor(identityFromSeed(new Uint8Array(32))).decodeToken(
      readFileSync(join(folder, "token"), "utf8").trim(),
    );
    expect(token).toMatchObject({ clusterId: recorded.identity.cluster, voters: [recorded.identity.node] });
    expect(recorded.tokens).toHaveProperty(token.tokenId);

    const secret = { kind: "Secret", namespace: "default", name: "stored" };
    await node.client.face.delete(secret);
    await node.revoada(`snapshot restore ${join(folder, "saved.rvds")} --yes --no-wait`);
    const restored = JSON.parse(await node.revoada("get secret stored -n default -o json"));
    expect(restored).toMatchObject({ data: recorded.resources["/Secret/default/stored"].value.data });
  });

  // A reader that expects other bytes is in the same position as this one, whose bytes have been changed.
  test("fails the comparison if the last entries of its log are not recognised", async () => {
    const folder = unpack("0.1.0");
    const [segment = ""] = globSync(join(folder, "data/wal/*.wal"));
    const bytes = readFileSync(segment);
    writeFileSync(segment, bytes.fill(0, bytes.indexOf("logged-large")));
    const found = await survey(await open("0.1.0", folder));
    expect(found).toMatchObject({ tokens: recordedIn(folder).tokens });
    expect(found).not.toMatchObject(recordedIn(folder));
  });

  test("fails to open if its store is not found under the former name", async () => {
    const folder = unpack(lastRelease);
    renameSync(join(folder, "data/store/data.mdb"), join(folder, "data/store/renamed.mdb"));
    await expect(open(lastRelease, folder)).rejects.toThrow(/exited/);
  });
});
