/** `pnpm nfs`: the scenario against the kernel's NFS server. It runs in the guest of guest.sh, and leaves the cleanup to its end. */
import { join } from "node:path";
import { runScenario, startMachine } from "./scenario.ts";

const start = `
  mkdir -p /run/rpcbind /var/lib/nfs/v4recovery; touch /var/lib/nfs/etab /var/lib/nfs/rmtab
  modprobe nfsd; mount -t nfsd nfsd /proc/fs/nfsd; rpcbind
  exportfs -o rw,fsid=0,insecure,no_subtree_check "*:$HOME/export"
  rpc.mountd; rpc.nfsd --grace-time 10 2`;
const hang =
  "nft 'add table ip hang; add chain ip hang in { type filter hook input priority 0; }; add rule ip hang in tcp dport 2049 drop'";

await runScenario(await startMachine(), {
  server: { start, hang, resume: "nft delete table ip hang" },
  program: [process.execPath, join(import.meta.dirname, "../../../node/dist/main.js")],
  stepMs: 300_000,
  report: (step) => console.log(`${process.uptime().toFixed(0).padStart(4)} s  ${step}`),
});
process.exit(0);
