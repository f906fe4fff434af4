/** A standby volume on the guest's own kernel and btrfs-progs, between two nodes on its loopback address. */
import assert from "node:assert/strict";
import { eventually } from "@revoada/harness";
import { type Guest, slowly } from "./guest.ts";

const manifests = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: { name: standby }
provisioner: revoada.dev/standby
volumeBindingMode: WaitForFirstConsumer
parameters: { interval: 30s, maxLoss: 5m }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: photos, namespace: default }
spec: { storageClassName: standby, accessModes: [ReadWriteOnce], resources: { requests: { storage: 100Mi } } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: album, namespace: default }
spec:
  selector: { matchLabels: { app: album } }
  template:
    metadata: { labels: { app: album } }
    spec:
      containers: [{ name: album, command: [sleep, "100000"], volumeMounts: [{ name: photos, mountPath: /mnt }] }]
      volumes: [{ name: photos, persistentVolumeClaim: { claimName: photos } }]
`;

const home = "/srv/standby";

async function startNodes(guest: Guest): Promise<void> {
  const up = (name: string, flags: string): Promise<string> =>
    guest.ask(`systemd-run --quiet --unit node-${name} --property Delegate=yes --property Restart=on-failure \
      revoada up --name ${name} --data-dir ${home}/${name} --listen 127.0.0.1:0 --containers off --processes own-user ${flags}`);
  // Two daemons share one emulated processor.
  await guest.ask(`mkdir -p ${home}
    revoada strategy show solo -o yaml | sed -E 's/^name.*/name: patient/; s/(Ms: [0-9]+)$/\\10/' >${home}/patient.yaml
    echo 'sessions: { ttlMs: 60000, restartMs: 180000 }' >>${home}/patient.yaml`);
  await up("a", `--bootstrap --strategy ${home}/patient.yaml`);
  await eventually(() => guest.ask(`revoada health --data-dir ${home}/a`), slowly());
  await up("b", `--join ${home}/a/join-token`);
  await eventually(() => guest.ask(`revoada health --data-dir ${home}/b`), slowly());
}

async function copyVerifyAndMove(guest: Guest): Promise<void> {
  const revoada = (words: string): Promise<string> => guest.run(`REVOADA_DATA_DIR=${home}/a revoada ${words}`);
  const inPod = (script: string): Promise<string> =>
    eventually(() => revoada(`exec album-0 -- sh -ec 'mountpoint -q /mnt; ${script}'`), slowly(600_000));
  const standbyNode = (): Promise<string> =>
    eventually(
      async () => / ([ab]) \(\d/.exec(await revoada("volume ls"))?.[1] ?? assert.fail("there is no copy"),
      slowly(),
    );

  await eventually(() => revoada(`apply -f - <<'END'\n${manifests}END`), slowly());
  await inPod("head -c 4M /dev/urandom >/mnt/first; sync");
  const target = await standbyNode();
  assert.match(await revoada("volume verify photos"), /sound, and equal to the primary/);
  const sums = await inPod("head -c 1M /dev/urandom >/mnt/second; cksum /mnt/*");
  await revoada(`volume move photos --to ${target}`);
  assert.equal(await inPod("cksum /mnt/*"), sums);
  assert.notEqual(await standbyNode(), target);
  assert.match(await revoada("volume verify photos"), /sound, and equal to the primary/);
}

/** Stalls the only voter until the kernel has frozen the pod, and then kills it. systemd starts it again. */
async function pauseAndResume(guest: Guest): Promise<void> {
  const pid = await guest.ask("pgrep --exact --full '.*sleep 100000'");
  const group = await guest.ask(`sed 's|^0::|/sys/fs/cgroup|' /proc/${pid}/cgroup`);
  const isFrozen = async (): Promise<boolean> => /^frozen 1$/m.test(await guest.ask(`cat ${group}/cgroup.events`));
  const revoada = `REVOADA_DATA_DIR=${home}/a revoada`;
  await eventually(() => guest.ask(`${revoada} get pod album-0 -o yaml | grep revoada.dev/pause-limit`), slowly());
  await guest.run("systemctl kill --kill-whom main --signal STOP node-a");
  await eventually(async () => assert.ok(await isFrozen()), slowly());
  await guest.run("systemctl kill --kill-whom main --signal KILL node-a");
  await eventually(async () => assert.ok(!(await isFrozen())), slowly(600_000));
  await eventually(() => guest.ask(`${revoada} exec album-0 -- cksum /mnt/first`), slowly());
  assert.equal(await guest.ask("pgrep --exact --full '.*sleep 100000'"), pid);
}

/** Leaves the machine as it was, so that the getting-started page can go on. */
export async function standby(guest: Guest): Promise<void> {
  await guest.run("uname -r; btrfs --version | sed -n 1p");
  try {
    await startNodes(guest);
    await copyVerifyAndMove(guest);
    await pauseAndResume(guest);
  } catch (error) {
    await guest.run("journalctl --unit 'node-*' --lines 80 --output cat");
    throw error;
  }
  await guest.run(`systemctl stop node-b node-a
    for name in a b; do revoada reset --yes --data-dir ${home}/$name; done
    findmnt --raw --output TARGET | sed -n '\\|^${home}/|p' | tac | xargs --no-run-if-empty umount
    rm -r ${home}; systemctl reset-failed`);
}
