import { until } from "@revoada/harness";
import { expect, test } from "vitest";
import { formedFleet, workspace } from "./daemons.ts";
import type { Daemon } from "./fleet.ts";

function web(version: string) {
  const task = {
    Name: "t",
    Driver: "raw_exec",
    Config: { command: "sh", args: ["-c", "cat local/greeting; exec sleep 900"] },
    Resources: { MemoryMB: 16 },
    Templates: [
      {
        DestPath: "local/greeting",
        EmbeddedTmpl: `{{ with nomadVar "nomad/jobs/web" }}{{ .word }}{{ end }} ${version}\n`,
      },
    ],
  };
  return {
    ID: "web",
    Update: { Canary: 1, MinHealthyTime: 1e9 },
    TaskGroups: [{ Name: "g", Count: 3, Tasks: [task] }],
  };
}

const urlOf = async (daemon: Daemon) => (await daemon.status()).faces[0]?.endpoints[0];

async function call(url: string, path: string, body?: object): Promise<any> {
  const response = await fetch(`${url}/v1/${path}`, body && { method: "PUT", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return response.json();
}

/** Reads the event stream into `events`. When a server goes away, continues on the next one after the last index. */
async function follow(urls: readonly string[], events: any[]) {
  for (const url of urls) {
    let rest = "";
    try {
      const { body } = await fetch(`${url}/v1/event/stream?index=${(events.at(-1)?.Index ?? 0) + 1}`);
      for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop()!;
        events.push(...lines.flatMap((line) => JSON.parse(line).Events ?? []));
      }
    } catch {
      // The connection broke.
    }
  }
}

test("a client of the event stream misses nothing when the leader's machine dies during a canary update", async () => {
  const fleet = await formedFleet({
    directory: workspace(),
    size: 3,
    extraArguments: ["--processes", "own-user", "--face", "nomad?listen=127.0.0.1:0&acl=off"],
  });
  const { daemon: leader } = await fleet.leader();
  const [doomed = "", url = "", witness = ""] = await Promise.all(
    [leader, ...fleet.daemons.filter((one) => one !== leader)].map(urlOf),
  );
  const moved: any[] = [];
  const undisturbed: any[] = [];
  void follow([doomed, url], moved);
  void follow([witness], undisturbed);
  const latest = (topic: string) => [
    ...new Map(moved.filter(({ Topic }) => Topic === topic).map(({ Key, Payload }) => [Key, Payload[topic]])).values(),
  ];
  const seen = (topic: string, matches: (one: any) => boolean) =>
    until(`an event of the topic ${topic}`, () => latest(topic).find(matches));

  await seen("Node", () => latest("Node").filter(({ Status }) => Status === "ready").length === 3);
  await call(url, "var/nomad/jobs/web", { Items: { word: "hello" } });
  await call(url, "jobs", { Job: web("one") });
  await seen("Deployment", ({ Status }) => Status === "successful");
  await call(url, "jobs", { Job: web("two") });
  const { ID } = await seen(
    "Deployment",
    ({ JobVersion, TaskGroups }) => JobVersion === 1 && TaskGroups.g.HealthyAllocs === 1,
  );
  await call(url, `deployment/promote/${ID}`, { DeploymentID: ID, All: true });
  const { Members } = await call(url, "agent/members");
  const { Addr, Port } = Members.find(({ Name }: any) => Name.startsWith(`${leader.name}.`));
  await leader.cutPower();
  const { ModifyIndex: end } = await seen("Deployment", (one) => one.ID === ID && one.Status === "successful");

  await expect.poll(() => call(url, "status/leader")).not.toBe(`${Addr}:${Port}`);
  const down = await seen("Node", ({ Status }) => Status === "down");
  const running = () => latest("Allocation").filter(({ ClientStatus }) => ClientStatus === "running");
  await seen(
    "Allocation",
    () => running().length === 3 && running().every((one) => one.NodeID !== down.ID && one.JobVersion === 1),
  );
  await until("the other stream", () => undisturbed.find(({ Index }) => Index >= end));
  expect(
    moved.filter(({ Index }) => Index <= end),
    "lost write",
  ).toEqual(undisturbed.filter(({ Index }) => Index <= end));
  expect(moved.map(({ Type }) => Type)).toContain("DeploymentPromotion");
  for (const allocation of running()) {
    const log = () => fetch(`${url}/v1/client/fs/logs/${allocation.ID}?task=t&type=stdout&plain=true`);
    await expect.poll(async () => (await log()).text()).toBe("hello two\n");
  }
});
