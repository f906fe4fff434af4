import { CoreV1Api, KubeConfig } from "@kubernetes/client-node";
import { Cluster, prescribedHomelab, quorum3m } from "@revoada/cluster";

const body = `
apiVersion: v1
kind: ConfigMap
metadata: { name: greeting }
data: { text: hello }
`;

await using cluster = await Cluster.builder()
  .strategy(prescribedHomelab())
  .faceKubernetesPrescribed()
  .topology(quorum3m())
  .start();
await cluster.apply({ format: "yaml", body });

const config = new KubeConfig();
config.loadFromString(await cluster.kubeconfig());
const api = config.makeApiClient(CoreV1Api);
const { data } = await api.readNamespacedConfigMap({ namespace: "default", name: "greeting" });
const pod = { metadata: { name: "web" }, spec: { containers: [{ name: "web", image: "web" }] } };
const { status } = await api.createNamespacedPod({ namespace: "default", body: pod });
const { items } = await api.listNode();
console.log(`${data?.["text"]} from ${items.length} nodes; the pod is ${status?.phase}`);
