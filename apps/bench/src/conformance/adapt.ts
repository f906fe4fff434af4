import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";

interface Rewrite {
  readonly files: readonly string[];
  readonly find: RegExp;
  readonly put: string;
}

const afterAccountLookup = (account: string): RegExp =>
  new RegExp(`(?=if len\\(sa\\.Secrets\\) == 0 \\{\\s+.*"${account} )`);

/** None of these touches an assertion. */
const rewrites: readonly Rewrite[] = [
  // Cloud providers, and areas without conformance tests, only make the build longer. So does the kubelet, imported for one constant.
  { files: ["test/e2e/e2e.go"], find: /^\t_ ".*\/(providers\/\w+|client\/auth)"\n/gm, put: "" },
  {
    files: ["test/e2e/e2e_test.go"],
    find: /^\t_ ".*\/(autoscaling|cloud|lifecycle|bootstrap|external|ui|windows)"\n/gm,
    put: "",
  },
  { files: ["test/e2e/common/pods.go"], find: /^\t".*\/pkg\/kubelet"\n/m, put: "" },
  { files: ["test/e2e/common/pods.go"], find: /kubelet\.MaxContainerBackOff/g, put: "(300 * time.Second)" },
  // Since 1.25 these groups are served as v1 only. The tests of Services would skip their checks of EndpointSlices.
  {
    files: ["batch", "discovery", "policy"].map((group) => `staging/src/k8s.io/api/${group}/v1beta1/register.go`),
    find: /(?<=Version: ")v1beta1/,
    put: "v1",
  },
  // Since 1.24 a service account gets no token Secret to wait for, and the authority's certificate is in a ConfigMap.
  { files: ["test/e2e/framework/util.go"], find: /len\(t\.Secrets\) > 0/, put: "t != nil" },
  {
    files: ["test/e2e/auth/service_accounts.go"],
    find: afterAccountLookup("mount"),
    put: "if sa != nil { return true, nil }\n",
  },
  {
    files: ["test/e2e/auth/service_accounts.go"],
    find: afterAccountLookup("mount-test"),
    put: `if root, err := f.ClientSet.CoreV1().ConfigMaps(sa.Namespace).Get(context.Background(), "kube-root-ca.crt", metav1.GetOptions{}); err == nil {
      rootCAContent = root.Data["ca.crt"]; return true, nil }\n`,
  },
];

/** Stands in for generated code that embeds the tests' manifests. The suite runs in its source tree instead. */
const assets = `package generated
import "os"
func Asset(name string) ([]byte, error) { return os.ReadFile(name) }
func AssetNames() []string { return nil }
`;

/** Makes the source tree of Kubernetes 1.20 build quickly, and its tests run against a current API server. */
export function adapt(source: string): void {
  for (const { files, find, put } of rewrites)
    for (const file of files) {
      const text = readFileSync(join(source, file), "utf8");
      if (text.search(find) < 0) throw new Error(`${file} of the suite has no match for ${find}`);
      writeFileSync(join(source, file), text.replace(find, put));
    }
  writeFileSync(join(source, "test/e2e/generated/bindata.go"), assets);

  // The other storage tests import the clients of all clouds.
  const storage = join(source, "test/e2e/storage");
  for (const name of readdirSync(storage).filter((file) => file.endsWith(".go") && file !== "framework.go"))
    if (!readFileSync(join(storage, name), "utf8").includes("ConformanceIt")) rmSync(join(storage, name));
  rmSync(join(storage, "utils/ebs.go"));
}
