/** What happens to the machines and the network, and what the manual tells their owner to do then. */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@revoada/harness";
import type { DebianGuest } from "@revoada/harness/machines";
import { messageOf } from "@revoada/utils";
import { Firmware } from "../home/firmware.ts";
import { messageMs } from "../home/judge.ts";
import { followRun, order } from "../home/reboot-runs.ts";
import { patiently } from "../home/patience.ts";
import { expectAnswer, healthOf, nodeOf, type Stage, untilAnswers } from "./stage.ts";
import type { WatchedApp } from "./watched-app.ts";
import { mountDropIn } from "./year-home.ts";

/** From a power-off to the next boot. */
const bootMs = 10_000;
/** Longer than a session, so that pods are paused and the quorum is reported as lost. */
const switchOffMs = 30_000;

/** Of what `revoada what-if` answers. */
interface Prediction {
  readonly outages: readonly { readonly id: string; readonly kind: string; readonly cause: string }[];
}

/** The apps that would outlast the loss of a node, by `revoada what-if`. */
async function survivorsOf(stage: Stage, node: string): Promise<readonly WatchedApp[]> {
  const ask = (): Promise<readonly Prediction[]> => stage.home.call("what-if", { nodes: [node] });
  const [{ outages } = { outages: [] }] = await until("a prediction", ask, patiently(stage));
  const survivors = stage.year.apps.filter(
    ({ name }) => !outages.some(({ id, kind }) => id.includes(`/${name}/`) || kind === "quorum" || kind === "address"),
  );
  for (const { id, cause } of outages) stage.year.say(`  would stay down: ${id}: ${cause}`);
  return survivors;
}

/** Holds the prediction against the visitors while the machine is away. Resolves with the apps that stay down. */
async function lose(stage: Stage, node: string, strike: () => Promise<void>): Promise<readonly WatchedApp[]> {
  const { year, find } = stage;
  const survivors = await survivorsOf(stage, node);
  const others = year.apps.filter((app) => !survivors.includes(app));
  const sinceMs = Date.now();
  await strike();
  await untilAnswers(stage, survivors).catch((error: unknown) => {
    stage.signal.throwIfAborted();
    find(`what-if said that they survive the loss of ${node}, but the owner ${messageOf(error)}`);
  });
  await until(
    "the outage that what-if foretold",
    () => others.every(({ visitor }) => visitor.hasFailed(sinceMs)),
    patiently(stage),
  );
  return others;
}

/** The owner learns of an outage by a message. If none comes, the judge finds an outage that is too long. */
async function untilTold({ home, signal }: Stage, { name }: WatchedApp, sinceMs: number): Promise<void> {
  const isTold = (): boolean => home.messages().some(({ atMs, text }) => atMs > sinceMs && text.includes(name));
  while (!isTold() && Date.now() < sinceMs + messageMs + 10_000) await sleep(1000, undefined, { signal });
}

/** No image can be pulled meanwhile. The machine returns once the apps have moved, or once a message says that its own app cannot. */
export async function pullPlug(stage: Stage): Promise<void> {
  const { home, app, act } = stage;
  const node = await nodeOf(stage);
  const sinceMs = Date.now();
  await home.stopRegistry();
  try {
    const down = await lose(stage, node, () => home.pullPlugs(home.machineOf(node)));
    if (!down.includes(app)) return;
    await untilTold(stage, app, sinceMs);
    act("start the machine");
  } finally {
    await home.startRegistry();
    await home.repair();
  }
}

export async function cut(stage: Stage): Promise<void> {
  const { home } = stage;
  const node = await nodeOf(stage);
  await lose(stage, node, () => home.setConnected(home.machineOf(node), false));
  await home.repair();
}

export async function blackOut({ home, signal }: Stage): Promise<void> {
  await home.pullPlugs(...home.members);
  await sleep(bootMs, undefined, { signal });
  await home.repair();
}

export async function switchOff({ home, signal }: Stage): Promise<void> {
  await Promise.all(home.members.map((guest) => home.setConnected(guest, false)));
  await sleep(switchOffMs, undefined, { signal });
  await home.repair();
}

function firmwareOf({ home, find }: Stage): Firmware {
  const firmware = new Firmware(home.machines, home.members, (error) => find(`a boot failed: ${messageOf(error)}`));
  firmware.bootMs = bootMs;
  return firmware;
}

export async function reboot(stage: Stage): Promise<void> {
  const { home, year } = stage;
  const guest = home.machineOf(await nodeOf(stage));
  await using firmware = firmwareOf(stage);
  const sinceMs = Date.now();
  // A shell in the guest would hold its shutdown up.
  await home.type("systemd-run --quiet --on-active 1 --timer-property AccuracySec=1ms systemctl reboot", guest);
  const { fromMs } = await until(
    "the boot",
    async () => firmware.downtimes.find(({ toMs }) => toMs < Infinity),
    patiently(stage),
  );
  year.say(`  the shutdown of ${guest.name} took ${Math.round((fromMs - sinceMs) / 1000)} s`);
}

export async function rebootAll(stage: Stage): Promise<void> {
  const { home, year, find } = stage;
  await using firmware = firmwareOf(stage);
  const { state, reason } = await followRun(year, () => order(year, "revoada reboot --all --allow-downtime"));
  if (state !== "done") find(`the run is ${state}: ${reason}`);
  else if (firmware.downtimes.length !== home.members.length) find(`${firmware.downtimes.length} machines rebooted`);
}

/** Something else fills the disk, until the owner hears of it. */
export async function fillDisk(stage: Stage): Promise<void> {
  const { home, signal, act } = stage;
  const guest = home.machineOf(await nodeOf(stage));
  const namesDisk = async (): Promise<boolean> => {
    // Each time, because a pool that the owner has just discarded gives its room back later.
    await home.disks.fill(guest);
    const { ok, problems = [] } = await healthOf(stage, guest);
    return !ok && problems.some(({ message }) => /disk|space/.test(message));
  };
  await until("health to name the disk", namesDisk, patiently(stage));
  await sleep(40_000, undefined, { signal });
  await home.type("revoada health || true; revoada apps || true", guest);
  act("free space");
  await home.repair();
}

async function untilListens(stage: Stage, guest: DebianGuest, prefix: string): Promise<void> {
  const listens = (): Promise<boolean> =>
    stage.home.ask(async (node) => (await node.status()).listen.some((one) => one.startsWith(prefix)), [guest]);
  await until(`${guest.name} to listen at ${prefix}`, listens, patiently(stage));
}

export async function changeAddress(stage: Stage): Promise<void> {
  const guest = stage.home.machineOf(await nodeOf(stage));
  await untilListens(stage, guest, `${await stage.home.renumber(guest)}:`);
}

/** As docs/changing-addresses.md says. */
export async function replaceRouter(stage: Stage): Promise<void> {
  const { home, act } = stage;
  await home.replaceRouter();
  const advice = async (): Promise<string | undefined> => {
    const { problems = [] } = await home.ask((node) => node.health());
    return /revoada address set --pool [\d.-]+/.exec(problems.map(({ message }) => message).join("\n"))?.[0];
  };
  const command = await until("health to name the command", advice, patiently(stage));
  act("the command that health names");
  const output = await home.onMaster(command);
  act("a new kubeconfig");
  await home.onMaster("revoada kubeconfig >/mnt/kubeconfig");
  act("change the DNS records");
  for (const [, from = "", to = ""] of output.matchAll(/^([\d.]+) → ([\d.]+)/gm)) home.changeRecords(from, to);
}

/** As docs/dead-machine.md says. */
export async function replaceMachine(stage: Stage): Promise<void> {
  const { home, year, act } = stage;
  const node = await nodeOf(stage);
  const dead = home.machineOf(node);
  await home.saveJournal(dead);
  home.members = home.members.filter((guest) => guest !== dead);
  await lose(stage, node, () => home.pullPlugs(dead));
  act("remove the node");
  const output = await home.onMaster(`revoada node remove ${node} --gone --yes`);
  for (const [command, id, name] of output.matchAll(/revoada backup restore (\w+) .*--namespace (\w+).*/g)) {
    const app = year.apps.find((one) => one.name === name);
    const saved = app && year.backups.find((backup) => backup.id === id)?.apps.get(app.name);
    if (app === undefined || saved === undefined) throw new Error(`the advice fits no backup: ${command}`);
    act("the restore that the removal names");
    // The restore of a claim changes no service.
    const restored = await app.goBack({ ...saved, edition: app.edition }, () => home.onMaster(`${command} --yes`));
    if (/^restored/m.test(restored)) await expectAnswer({ ...stage, app }, "restored");
  }
  const successor = await home.buy();
  act("join a new machine");
  const [token] = /rvd1\S+/.exec(await home.onMaster("revoada token create")) ?? [];
  await home.type(`revoada join ${token} --pool ${home.pool}`, successor);
  home.members = [...home.members, successor];
}

/** As docs/upgrading.md says, with its section for this release. */
export async function upgrade({ home, year, find, act }: Stage): Promise<void> {
  const install = "apt install -y /mnt/present/revoada_*.deb";
  await home.onMaster("revoada snapshot save before-upgrade.rvds");
  for (const guest of home.members) await guest.run(`rm -f ${mountDropIn}; systemctl daemon-reload`);
  for (const guest of home.members)
    if (!(await home.type(install, guest)).includes("this node runs")) find(`${guest.name} has not restarted`);
  await home.type(install);
  year.upgradedMs = Date.now();
  act("update Traefik");
  await home.publishTraefik();
  await home.onMaster("revoada manifest traefik --update");
  await home.type("kubectl -n traefik rollout status daemonset traefik");
  await home.onMaster("revoada network check");
}
