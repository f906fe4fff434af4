import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { prescribedSolo } from "@revoada/fabric";
import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { revoada } from "./cli.ts";
import { Daemon, stableListen, strategyFile, workspace } from "./daemons.ts";
import { untilReady } from "./test-node.ts";

const manifest = `
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: sesame}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}]
  containers:
    - name: main
      command: [sh, -c, "echo start >>/mnt/starts; wc -l /mnt/starts; exec sleep 600"]
      volumeMounts: [{name: data, mountPath: /mnt}]
`;

async function found(folder: string, name: string) {
  const base = prescribedSolo();
  const file = strategyFile(folder, { ...base, consensus: { ...base.consensus, snapshotIntervalEntries: 100 } });
  const flags = `--bootstrap --topology solo --name ${name} --processes own-user --snapshot-seconds 1`.split(" ");
  const node = new Daemon(join(folder, name), ...flags, "--strategy", file, ...(await stableListen()));
  await untilReady(node);
  return node;
}

const run = async (node: Daemon, ...words: string[]) => (await node.run(words)).out;

const started = (node: Daemon, count: number) =>
  until(`start ${count} of the pod`, async () => {
    const { out } = await revoada("logs", "db", "--data-dir", node.directory);
    return out.includes(`${count} /mnt/starts`);
  });

test.skipIf(process.getuid?.() !== 0)(
  "a sole node with a damaged store comes back from a snapshot of its own",
  async () => {
    const folder = workspace();
    const node = await found(folder, "data");
    writeFileSync(join(folder, "db.yaml"), manifest);
    await run(node, "apply", "-f", join(folder, "db.yaml"));
    await run(node, "content", "add", join(folder, "db.yaml"), "--name", "notes");
    await started(node, 1);
    let count = 0;
    let written = 0;
    await node.ask((client) =>
      until("the log to be compacted", async () => {
        for (let step = 0; step < 5; step++) {
          const body = Buffer.from(
            `{apiVersion: v1, kind: ConfigMap, metadata: {name: last, namespace: default}, data: {count: "${++count}"}}`,
          );
          written = (await client.face.apply({ format: "yaml", body }))[0]!.revision;
        }
        // The first snapshot of the log compacts nothing, and a snapshot is counted before its compaction.
        const metrics = await (await fetch(`http://${(await client.status()).admin}/metrics`)).text();
        return /^revoada_raft_snapshots_total\S* [3-9]/m.test(metrics) || undefined;
      }),
    );
    const latest = async () => JSON.parse(await run(node, "snapshot", "list", "-o", "json")).snapshots[0];
    await until("a snapshot of the last write", async () => (await latest())?.revision >= written);
    await node.stop();
    const { path } = await latest();
    const store = join(node.directory, "store/data.mdb");
    writeFileSync(store, Buffer.alloc(statSync(store).size, 7));
    expect((await new Daemon(node.directory).ended()).err).toContain(`the latest snapshot is ${path}`);

    const elsewhere = await run(await found(folder, "empty"), "snapshot", "restore", "--yes", path);
    for (const line of [/secret +\S*db +missing/, /file +notes +missing/, /volume +default\/data +missing/])
      expect(elsewhere).toMatch(line);

    await run(node, "reset", "--yes", "--keep-content");
    const again = await found(folder, "data");
    const keys = readdirSync(node.directory).find((name) => /^(?!audit).*before-reset/.test(name))!;
    await run(again, "encryption", "import", join(node.directory, keys));
    expect(JSON.parse(await run(again, "snapshot", "restore", "--yes", path, "-o", "json")).notHeld).toMatchObject([
      { name: "notes", state: "present" },
      { name: "default/data", state: "present" },
    ]);
    expect(await run(again, "get", "configmap", "last", "-o", "json"), "lost write").toContain(`"${count}"`);
    await started(again, 2);
  },
);
