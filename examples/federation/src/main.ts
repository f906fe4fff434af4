import { Cluster, prescribedSolo, solo } from "@revoada/cluster";
import { byNamespace, federate, MemberError, remoteCluster } from "@revoada/federation";

const oneNode = () => Cluster.builder().strategy(prescribedSolo()).topology(solo());
await using home = await oneNode().facePureRaft("home").start();
await using lab = await oneNode().facePureRaft("lab").start();
await using cloud = await oneNode().faceKubernetesPrescribed().start();

const fleet = federate({
  // For a cluster on other machines, this is the output of `revoada kubeconfig`.
  members: { home, lab, cloud: remoteCluster({ kubeconfig: await cloud.kubeconfig() }) },
  policy: byNamespace({ shop: "cloud", trials: "lab" }, "home"),
});

const manifest = (namespace: string) => `---
{ apiVersion: v1, kind: Namespace, metadata: { name: ${namespace} } }
---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: settings, namespace: ${namespace} } }
`;
const namespaces = ["shop", "trials", "photos"];
await fleet.apply({ format: "yaml", body: namespaces.map(manifest).join("") });
for (const namespace of namespaces) {
  const { member } = await fleet.get({ kind: "ConfigMap", namespace, name: "settings" });
  console.log(`get: ${namespace} is on ${member}`);
}

for await (const event of fleet.watch({ kind: "ConfigMap" })) {
  if (event.type === "ready" && event.member === "cloud") await cloud.shutdown();
  if (event.type !== "failed") continue;
  console.log(`watch: ${event.member} failed`);
  break;
}

const { items, failures } = await fleet.list({ kind: "ConfigMap" });
for (const { ref, member } of items) if (ref.name === "settings") console.log(`list: ${ref.namespace} is on ${member}`);
for (const { member, code } of failures) console.log(`list: ${member} failed with ${code}`);

for (const namespace of ["shop", "music"]) {
  try {
    const [applied] = await fleet.apply({ format: "yaml", body: manifest(namespace) });
    console.log(`apply: ${namespace} is on ${applied?.member}`);
  } catch (error) {
    if (!(error instanceof MemberError)) throw error;
    console.log(`apply: ${namespace} failed on ${error.member} with ${error.code}`);
  }
}
