import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { wasKilledForMemory } from "../src/oom-kills.ts";

const victim = "a".repeat(64);
const other = "b".repeat(64);
const scope = (id: string) => `/revoada.slice/cri-containerd-${id}.scope`;

test.for([
  [`6,1,2,-;oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=${scope(victim)},task_memcg=${scope(victim)},task=dd`, true],
  [`6,1,2,-;Tasks in ${scope(victim)} are going to be killed due to memory.oom.group set`, true],
  // The container asked for the memory that the machine lacked, and another paid for it.
  [
    `6,1,2,-;oom-kill:constraint=CONSTRAINT_NONE,cpuset=${scope(victim)},global_oom,task_memcg=${scope(other)},task=dd`,
    false,
  ],
  [`30,1,2,-;systemd[1]: Started ${scope(victim)}`, false],
] as const)("the kernel's record %# tells whether a container was killed for its memory", async ([record, isKill]) => {
  const folder = mkdtempSync(join(tmpdir(), "revoada-kmsg-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "log"), `${record}\n`);
  expect(await wasKilledForMemory(victim, join(folder, "log"))).toBe(isKill);
});

test("a log that cannot be read explains nothing", async () => {
  expect(await wasKilledForMemory(victim, "/missing/log")).toBe(false);
});
