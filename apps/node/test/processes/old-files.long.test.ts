import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { unmountPools, whyNoStandbyVolumes } from "@revoada/standby/internal";
import { expect, onTestFinished, test } from "vitest";
import { solo } from "./daemons.ts";
import { canRunDatabase, DatabaseCluster } from "./database-cluster.ts";
import { untilReady } from "./test-node.ts";

const hasRestic = spawnSync("restic", ["version"]).status === 0;
const canRun = canRunDatabase && hasRestic && (await whyNoStandbyVolumes()) === undefined;

const manifest = `
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: history }
provisioner: revoada.dev/standby
volumeBindingMode: WaitForFirstConsumer
parameters: { copies: "0" }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { storageClassName: history, accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: plain }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 32Mi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: app }
spec:
  nodeSelector: { kubernetes.io/hostname: b }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data } }
    - { name: plain, persistentVolumeClaim: { claimName: plain } }
  containers:
    - { name: app, command: [sleep, "900"], volumeMounts: [{ name: data, mountPath: /data }, { name: plain, mountPath: /plain }] }`;

test.skipIf(!canRun)(
  "a trusted node gets the old files of a volume on a worker, and the worker gets none",
  async () => {
    const cluster = new DatabaseCluster();
    const { folder } = cluster;
    onTestFinished(() => unmountPools(join(folder, "b/data")));
    const a = await cluster.machine("a");
    const b = await cluster.machine("b");
    const c = await cluster.machine("c");
    await a.up(...solo, "--name", "a");
    await untilReady(a);
    const { token } = JSON.parse((await a.run("token create --role worker -o json")).out);
    b.configure({ faces: [] });
    await Promise.all([b.up("--join", token, "--name", "b"), cluster.join(c, a, "--name", "c")]);
    await cluster.login(a);
    await untilReady(a, b, c);
    writeFileSync(join(folder, "app.yaml"), manifest);
    writeFileSync(join(folder, "password"), "secret");
    await cluster.run(`apply -f ${folder}/app.yaml`);
    const inPod = (script: string) => cluster.kubectl("exec", "app", "--", "sh", "-ec", script);
    const fill = "cd /data; mkdir -p site; echo old >site/page; head -c 9M /dev/urandom >site/big; ln -sfn /etc out";
    await expect.poll(() => inPod(fill)).toMatchObject({ code: 0 });
    const big = (await inPod("sha256sum </data/site/big")).out;
    const { number } = JSON.parse((await a.run("volume snapshot data -o json")).out).point;
    await a.run(`backup configure -r ${folder}/backups --password-file ${folder}/password`);
    await a.run("backup create");
    await inPod("echo new >/data/site/page; rm /data/site/big");
    await a.run("volume snapshot data");

    expect((await c.run("volume fetch data site/page -")).out).toBe("new\n");
    const sources = [`volume VERB data --at ${number}`, "backup VERB latest --claim data"];
    for (const [index, source] of sources.entries()) {
      const files = source.replace("VERB", "files");
      const fetch = source.replace("VERB", "fetch");
      expect((await c.run(`${files} site`)).out).toMatch(/^file .* 9\S* MiB .* site\/big\nfile .* site\/page\nin /m);
      await c.run(`${fetch} site ${folder}/got-${index}`);
      const input = readFileSync(join(folder, `got-${index}/big`));
      expect(`${hash("sha256", input)}  -`).toBe(big);
      expect((await c.run(`${fetch} site/page -`)).out).toBe("old\n");
      expect((await c.run(`${fetch} out/passwd -`, 1)).err).toContain("is a symbolic link");
      expect((await b.run(files, 1)).err).toContain("NODE_RESTRICTED");
    }
    expect((await c.run("volume files plain", 1)).err).toContain("revoada backup");
    expect((await c.run("audit show")).out).toContain(`default/data ${number} fetch site`);
  },
);
