/** What an owner does to an app, as docs/compose.md says. */
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "@revoada/harness";
import { inGuest } from "../home/guest-home.ts";
import { patiently } from "../home/patience.ts";
import { badImage, composeFileOf, type Edition, followsTag, goodImage, hasHost } from "./projects.ts";
import { expectAnswer, healthOf, nodeOf, type Stage } from "./stage.ts";
import type { SavedApp } from "./watched-app.ts";

/** Longer than the minute after which an app that is down is reported. */
const stopMs = 75_000;

/** Runs a script in the project's directory, after the owner has written this edition into its file. */
function inProject({ year, home, app }: Stage, edition: Edition, script: string): Promise<string> {
  const file = composeFileOf(app.name, edition, { hasSize: year.upgradedMs === undefined });
  return home.type(`cd ~/${app.name}; ${inGuest("compose.yaml", file)}\n${script}`);
}

function upCommand({ app }: Stage, { release }: Edition): string {
  return `revoada compose up${followsTag(app.name) && release !== app.edition.release ? " --pull always" : ""}`;
}

/** The earlier release said `is up` without asking. */
async function holdClaimOfUp(stage: Stage, output: string): Promise<void> {
  const { app, year, find } = stage;
  if (year.upgradedMs === undefined) return;
  if (output.includes(`${app.name} is up`)) await expectAnswer(stage, "is up");
  else if (hasHost(app.name)) find(`the command has succeeded without saying that ${app.name} is up`);
}

async function change(stage: Stage, edition: Edition): Promise<void> {
  const { app } = stage;
  const saved = app.beginSaving();
  const output = await inProject(stage, edition, upCommand(stage, edition));
  app.point = saved();
  app.edition = edition;
  await holdClaimOfUp(stage, output);
}

export function edit(stage: Stage): Promise<void> {
  const { edition } = stage.app;
  return change(stage, { ...edition, edit: edition.edit + 1 });
}

export function update(stage: Stage): Promise<void> {
  const { app, home } = stage;
  app.lastRelease += 1;
  home.publish(goodImage(app.name, app.lastRelease));
  return change(stage, { ...app.edition, release: app.lastRelease });
}

export async function misspell(stage: Stage): Promise<void> {
  const { app, find, act } = stage;
  const sinceMs = Date.now();
  const output = await inProject(stage, app.edition, "sed -i s,home/,hmoe/, compose.yaml; ! revoada compose up");
  if (!output.includes("no such image")) find("up does not name the cause");
  act("correct the file");
  await holdClaimOfUp(stage, await inProject(stage, app.edition, "revoada compose up"));
  if (app.visitor.hasFailed(sinceMs)) find(`a misspelt image has interrupted ${app.name}`);
}

async function rollBackTo(stage: Stage, point: SavedApp | undefined, command: string): Promise<void> {
  const { app, home } = stage;
  if (point === undefined) throw new Error(`${app.name} has no point to go back to`);
  const saved = app.beginSaving();
  const output = await app.goBack(point, () => home.type(`cd ~/${app.name}; ${command} --yes`));
  app.undoPoint = saved();
  await holdClaimOfUp(stage, output);
}

export async function badUpdate(stage: Stage): Promise<void> {
  const { app, home, act } = stage;
  app.lastRelease += 1;
  home.publish(badImage(app.name, app.lastRelease));
  const edition = { ...app.edition, release: app.lastRelease };
  const saved = app.beginSaving();
  const output = await inProject(stage, edition, `! ${upCommand(stage, edition)}`);
  const [command] = /revoada compose rollback --to \d+/.exec(output) ?? [];
  if (command === undefined) throw new Error("up has failed without naming the way back");
  act("the rollback that up names");
  await rollBackTo(stage, saved(), command);
}

export function rollBack(stage: Stage): Promise<void> {
  return rollBackTo(stage, stage.app.point, "revoada compose rollback");
}

export function undo(stage: Stage): Promise<void> {
  return rollBackTo(stage, stage.app.undoPoint, "revoada compose rollback --undo");
}

export async function stopAndStart(stage: Stage): Promise<void> {
  const { app, home, signal, find } = stage;
  const fromMs = Date.now();
  await inProject(stage, app.edition, "revoada compose stop");
  await sleep(stopMs, undefined, { signal });
  const messages = home.messages().filter(({ atMs, text }) => atMs > fromMs && text.includes(`${app.name} is down`));
  for (const { text } of messages) find(`a message about a stopped app: ${text}`);
  const output = await inProject(stage, app.edition, "revoada compose start");
  app.stops.push({ fromMs, toMs: Date.now() });
  if (output.includes(`${app.name} is up`)) await expectAnswer(stage, "is up");
}

/** An app without a limit fills its disk, until the owner hears of it and deletes the files. The other apps may not notice. */
export async function runAway(stage: Stage): Promise<void> {
  const { year, home, app, event, signal, find, act } = stage;
  const inApp = (script: string): Promise<string> =>
    inProject(stage, app.edition, `revoada compose exec -T web sh -c '${script}'`);
  await inProject(stage, app.edition, "revoada compose up --size none");
  const guest = home.machineOf(await nodeOf(stage));
  const sinceMs = Date.now();
  const namesDisk = async (): Promise<boolean> => {
    await inApp("for size in 1G 64M 4M; do while fallocate -l $size $(mktemp /data/fill-XXXXXX); do :; done; done");
    const { ok, problems = [] } = await healthOf(stage, guest);
    return !ok && problems.some(({ message }) => message.includes("disk is full"));
  };
  try {
    await until("health to name the disk", namesDisk, patiently(stage));
    await sleep(20_000, undefined, { signal });
    await home.type("revoada health || true; revoada df", guest);
  } finally {
    act("delete the files");
    await inApp("rm -f /data/fill-*");
  }
  for (const other of event.isAtOnce ? [] : year.apps)
    if (other !== app && other.visitor.hasFailed(sinceMs)) find(`${other.name} was interrupted too`);
}

export async function backUp({ year, home }: Stage): Promise<void> {
  const savings = year.apps.map((app) => [app.name, app.beginSaving()] as const);
  const output = await home.onMaster("revoada backup create");
  const [id] = /\b[\da-f]{10}\b/.exec(output) ?? [];
  if (id === undefined) throw new Error("backup create has printed no id");
  year.backups.push({ id, apps: new Map(savings.map(([name, saved]) => [name, saved()])) });
}

export async function restore(stage: Stage): Promise<void> {
  const { year, home, app, event, find } = stage;
  const backup = year.backups.at(event.isOldest === true ? 0 : -1);
  const saved = backup?.apps.get(app.name);
  if (backup === undefined || saved === undefined) throw new Error("there is no backup");
  const command = `revoada backup restore ${event.isOldest === true ? backup.id : "latest"} --namespace ${app.name} --replace --yes`;
  const output = await app.goBack(saved, () => home.onMaster(command));
  if (/^restored/m.test(output)) await expectAnswer(stage, "restored");
  else if (hasHost(app.name)) find("the restore has succeeded without saying restored");
}
