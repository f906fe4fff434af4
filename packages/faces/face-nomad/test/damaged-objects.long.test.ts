import { seededRandom } from "@revoada/fabric/memory";
import { damageInTurn } from "@revoada/mutants";
import { expect, test } from "vitest";
import { job, task } from "./support/jobs.ts";
import { cluster } from "./support/simulated.ts";

const lists =
  `jobs?namespace=* allocations?resources=true evaluations deployments nodes?resources=true services namespaces
  node/pools vars metrics scaling/policies`.split(/\s+/);

test("a damaged record is reported, and other jobs are placed and listed", async () => {
  const Services = [{ Name: "victim", Provider: "nomad", Tags: ["a"] }];
  const nomad = await cluster("ab", job({ ID: "victim" }, { Services, Scaling: { Max: 3 } }));
  await nomad.put("var/a", { Items: { a: "b" } });
  await nomad.put("job/victim/scale", { Target: { Group: "g" }, Message: "a note" });
  await nomad.put("namespace", { Name: "other" });
  await nomad.put("node/pools", { Name: "other" });
  const { objects } = nomad.context;
  const { items } = await objects.list({});
  const others = items.filter(
    ({ value }) => !/"Name":"(a|all|default)"|"name":"(a|default)"/.test(JSON.stringify(value)),
  );
  const victims = [...new Map(others.map((item) => [item.ref.kind, item])).values()];
  const options = { catalog: nomad.catalog, objects, random: seededRandom(1), mutantsPerObject: 2 };
  for await (const damage of damageInTurn(victims, options)) {
    await nomad.settle();
    await expect(nomad.run(job({ Type: "batch" })), damage).resolves.toBeDefined();
    expect(await nomad.live(), damage).toHaveLength(1);
    for (const path of lists) await expect(nomad.get(path), `${path} with ${damage}`).resolves.toBeDefined();
    await expect(nomad.put("search/fuzzy", { Text: "web", Context: "all" }), damage).resolves.toBeDefined();
    await nomad.call("DELETE", "job/web?purge=true");
  }
  const reported = (await nomad.objects("Event")).map(({ involvedObject }) => involvedObject.kind);
  expect(reported).toEqual(expect.arrayContaining(["NomadJob", "NomadAllocation", "NomadNode", "NomadDeployment"]));
  // Those of the victim are expected.
  nomad.problems.splice(0, Infinity, ...nomad.problems.filter((line) => !JSON.stringify(line).includes("victim")));
}, 180_000);

test("the allocations of a job that cannot be read keep running", async () => {
  const nomad = await cluster("a", job());
  const [stored] = await nomad.objects("NomadJob");
  await nomad.store({ ...stored, record: { ...stored.record, TaskGroups: "none" } });
  expect(await nomad.get("allocations")).toMatchObject([{ DesiredStatus: "run" }]);
});

test.for([
  [{}, { Update: { Canary: 2 ** 60 } }, "Canary count can not exceed 50000"],
  [{}, { Tasks: Array.from({ length: 100_000 }, () => ({})) }, "Job has more than 2000 items in one list"],
  [{ Name: "n".repeat(2_000) }, {}, "Job.Name: expected at most 1024 characters"],
  [{ TaskGroups: ["a", "b"].map((Name) => ({ Name, Count: 30_000, Tasks: [task()] })) }, {}, "Total count"],
] as const)("a job beyond a limit is refused: %#", async ([fields, group, message]) => {
  await expect((await cluster("")).run(job(fields, group))).rejects.toThrow(message);
});

test("a job whose variables multiply gets an event", async () => {
  const nomad = await cluster("a");
  const Env = Object.fromEntries(Array.from({ length: 1_000 }, (_, index) => [`V${index}`, "${NOMAD_META_A}"]));
  await nomad.run(job({ Meta: { A: "a".repeat(100_000) } }, { Tasks: [task("true", { Env })] }));
  expect(await nomad.objects("Event")).toMatchObject([{ message: expect.stringContaining("at most 4194304 more") }]);
  nomad.problems.length = 0;
});
