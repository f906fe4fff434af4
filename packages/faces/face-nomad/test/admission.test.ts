import { admissionGate, refusalAnnotation } from "@revoada/workload/internal/controller";
import { expect, test } from "vitest";
import { job, task } from "./support/jobs.ts";
import { cluster, type Simulated } from "./support/simulated.ts";

const namespace = (metadata: object) => ({
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name: "default", ...metadata },
});
const limiting = (kind: string, spec: object) => ({
  apiVersion: "v1",
  kind,
  metadata: { name: "l", namespace: "default" },
  spec,
});
const baseline = { "pod-security.kubernetes.io/enforce": "baseline" };

async function failure(nomad: Simulated) {
  const blocked = (await nomad.get("job/web/evaluations")).find(({ Status }: any) => Status === "blocked");
  return blocked.FailedTGAllocs.g;
}

test("a host process is not placed under Pod Security until the face is exempt, and the client learns why", async () => {
  const nomad = await cluster("a");
  await nomad.store(namespace({ labels: baseline }));
  const reason = 'forbidden in namespace default: violates PodSecurity "baseline:latest": host processes';
  expect((await nomad.put("validate/job", { Job: job() })).Warnings).toContain(reason);
  expect((await nomad.run(job())).Warnings).toContain(reason);
  expect(Object.keys((await failure(nomad)).ConstraintFiltered)).toEqual([expect.stringContaining(reason)]);
  expect(await nomad.objects("Pod")).toEqual([]);
  await nomad.store(namespace({ labels: baseline, annotations: { "revoada.dev/exempt-faces": "systemd, nomad" } }));
  expect(await nomad.live()).toHaveLength(1);
});

test("Pod Security sees the ports and host volumes of a container", async () => {
  const nomad = await cluster("a");
  await nomad.store(namespace({ labels: baseline }));
  const Tasks = [task("", { Driver: "docker", Config: { image: "app" } })];
  const warnings = async (group: object) =>
    (await nomad.put("validate/job", { Job: job({}, { Tasks, ...group }) })).Warnings;
  expect(await warnings({})).toBe("");
  expect(await warnings({ Volumes: { v: { Name: "v", Type: "host", Source: "media" } } })).toContain(
    "hostPath volumes",
  );
  expect(await warnings({ Networks: [{ DynamicPorts: [{ Label: "http" }] }] })).toContain("hostPort");
});

test("a quota limits the allocations, lets each be replaced, and frees more when it is raised", async () => {
  const nomad = await cluster("a");
  await nomad.store(limiting("ResourceQuota", { hard: { pods: "2" } }));
  await nomad.run(job({}, { Count: 3 }));
  expect(await nomad.live()).toHaveLength(2);
  expect((await failure(nomad)).QuotaExhausted).toEqual([expect.stringContaining("exceeded quota: l")]);
  expect((await nomad.objects("ResourceQuota"))[0].status.used).toEqual({ pods: "2" });
  await nomad.run(job({ Update: { MaxParallel: 1 } }, { Count: 2, Tasks: [task("new")] }));
  expect(await nomad.liveValues("JobVersion")).toBe("01");
  await nomad.store(limiting("ResourceQuota", { hard: { pods: "9" } }));
  await nomad.run(job({ ID: "other" }, { Count: 7 }));
  expect(await nomad.live("other")).toHaveLength(6);
  await nomad.store(limiting("ResourceQuota", { hard: { pods: "10" } }));
  expect(await nomad.live("other")).toHaveLength(7);
});

test("a LimitRange gives a task its default limit, and refuses one above its maximum", async () => {
  const nomad = await cluster("a");
  await nomad.store(limiting("LimitRange", { limits: [{ type: "Container", max: { memory: "200Mi" } }] }));
  await nomad.run(job());
  expect((await nomad.objects("Pod"))[0].spec.containers[0].resources.limits).toEqual({ memory: "200Mi" });
  const large = job({}, { Tasks: [task("", { Resources: { CPU: 100, MemoryMB: 300 } })] });
  expect((await nomad.run(large)).Warnings).toContain("maximum memory usage per Container is 200Mi");
  expect(await nomad.liveValues("JobVersion")).toBe("0");
});

test("an allocation that a policy holds back shows the reason, and ends when it is stopped", async () => {
  const nomad = await cluster("a");
  await nomad.store({
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "ValidatingAdmissionPolicy",
    metadata: { name: "p" },
    spec: { matchConstraints: { resourceRules: [{ resources: ["pods"] }] } },
  });
  await nomad.run(job());
  const [{ metadata, ...pod }] = await nomad.objects("Pod");
  expect(pod.spec.schedulingGates).toEqual([{ name: admissionGate }]);
  await nomad.store({
    ...pod,
    metadata: { ...metadata, annotations: { ...metadata.annotations, [refusalAnnotation]: "no" } },
  });
  expect(await nomad.live()).toMatchObject([
    { ClientDescription: "no", TaskStates: { t: { Events: [{ Type: "Admission Refused", DisplayMessage: "no" }] } } },
  ]);
  await nomad.call("DELETE", "job/web");
  expect([await nomad.objects("Pod"), await nomad.get("allocations")]).toMatchObject([
    [],
    [{ ClientStatus: "complete" }],
  ]);
});

test("validate and plan know what a registration would refuse", async () => {
  const nomad = await cluster("a", job());
  const validate = (fields: object) => nomad.put("validate/job", { Job: job(fields) });
  expect((await validate({ Type: "batch" })).Warnings).toContain('cannot update job from type "service" to "batch"');
  await expect(validate({ Region: "mars" })).rejects.toThrow("No path to region");
  await expect(nomad.put("job/web/plan", { Job: job({ Region: "mars" }) })).rejects.toThrow("No path to region");
});
