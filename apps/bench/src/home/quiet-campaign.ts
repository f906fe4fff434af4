/** Twelve apps through a rolling upgrade, updates, stops and a planned reboot. No message may arrive. */
import { execFile } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { authorityUrl, whyNoApps } from "../apps/cluster.ts";
import { bundle } from "../packaged.ts";
import { commitsBetween } from "./commits.ts";
import { type HomeApp, hostOf } from "./home-app.ts";
import { Home } from "./home.ts";
import { falseAlarms, messageMs, outageStartMs } from "./judge.ts";
import { Observer } from "./observer.ts";

/** The last commit whose cluster does not ask its apps. */
const earlierCommit = "8023153d";
const sshPort = 2222;
/** From the power-off to the start of the daemon. */
const rebootMs = 45_000;

const wiki: HomeApp = { name: "wiki", kind: "compose", data: "local", frontPage: "302", hasAutomaticHttps: true };
const webApps: readonly HomeApp[] = [
  wiki,
  { name: "photos", kind: "compose", data: "standby", hasDatabase: true, hasAutomaticHttps: true },
  { name: "passwords", kind: "compose", data: "standby", frontPage: "401" },
  { name: "recipes", kind: "compose", data: "local" },
  { name: "sensors", kind: "kubernetes", data: "local", frontPage: "404" },
  { name: "links", kind: "kubernetes", data: "local", frontPage: "go-404" },
  { name: "notes", kind: "kubernetes", data: "standby" },
  { name: "music", kind: "kubernetes", data: "local" },
  { name: "blog", kind: "kubernetes", data: "none" },
];
const shell = { name: "shell", kind: "compose" } as const;
/** The apps without a URL: the SSH server, a CronJob, and a program without a Service. */
const otherApps = [shell.name, "dump", "sync"];

/** The settings of {@link runQuiet}. */
export interface QuietOptions {
  readonly directory: string;
  /** The steps are spread over this time. They are all taken, also if that takes longer. */
  readonly minutes: number;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

interface Stage extends QuietOptions {
  readonly home: Home;
  readonly observer: Observer;
  /** Makes `revoada` the program of the working tree. */
  readonly installRelease: () => void;
}

/** Resolves with a line for the output, and rejects with a finding. */
type Step = (stage: Stage) => Promise<string>;

/** Resolves with its main file. */
async function bundleCommit(commit: string, directory: string): Promise<string> {
  const tree = join(directory, "tree");
  mkdirSync(tree, { recursive: true });
  const script = `git archive "$0" | tar -x -C "$1"; cd "$1"
    npx --yes --loglevel=error "$(node -p 'require("./package.json").packageManager')" install --frozen-lockfile >&2
    node tools/package/bundle-main.ts "$2"; rm -r "$1"`;
  const words = ["-ec", script, commit, tree, join(directory, "program")];
  const { stdout } = await promisify(execFile)("bash", words, { cwd: join(import.meta.dirname, "../../../..") });
  return stdout.trim();
}

async function installOtherApps(home: Home): Promise<void> {
  const server = { image: "home/ssh:1", restart: "always", ports: [`${sshPort}:22`], volumes: ["state:/data"] };
  home.writeComposeFile(shell.name, { services: { server }, volumes: { state: {} } });
  await home.type(`kubectl create cronjob dump --image home/web:1 --schedule '*/2 * * * *' -- sleep 3
    kubectl create deployment sync --image home/web:1
    cd ${shell.name}; revoada compose up --skip-host-check`);
}

async function untilAllAnswer({ home, observer }: Pick<Stage, "home" | "observer">): Promise<void> {
  const nowMs = Date.now();
  await home.until(
    "all apps to answer",
    () => observer.names.every((name) => observer.answers(name, nowMs)),
    messageMs,
  );
}

async function upgrade({ home, installRelease }: Stage): Promise<string> {
  installRelease();
  for (const server of home.servers) {
    await server.restartDaemon();
    await home.untilWhole();
  }
  return `from ${earlierCommit}, one daemon after the other`;
}

async function update({ home, observer }: Stage): Promise<string> {
  for (const project of ["photos", "wiki", "passwords", shell.name])
    await home.type(`cd ${project}; sed -i -E 's|(home/[a-z]+):1|\\1:2|' compose.yaml; revoada compose up`);
  for (const name of ["blog", "notes", "sensors", "sync"])
    await home.type(`kubectl set image deployment/${name} web=home/web:2; kubectl rollout status deployment/${name}`);
  await untilAllAnswer({ home, observer });
  for (const name of ["photos", "wiki", "passwords", "blog", "notes", "sensors"])
    if ((await observer.visitorOf(name).read()).version !== "2") throw new Error(`${name} has its old version`);
  return "of four projects and four Deployments";
}

async function updateProxy({ home }: Stage): Promise<string> {
  await home.type(
    "kubectl -n traefik rollout restart daemonset traefik; kubectl -n traefik rollout status daemonset traefik",
  );
  return "its three pods were replaced";
}

/** In a whole hour they are off for six minutes, which is longer than any wait before a message. */
async function stopAndStart({ home, minutes, signal }: Stage): Promise<string> {
  await home.type("kubectl scale deployment music --replicas 0; cd recipes; revoada compose down");
  await sleep(minutes * 6000, undefined, { signal });
  await home.type("kubectl scale deployment music --replicas 1; cd recipes; revoada compose up");
  return `recipes and music were off for ${minutes * 6} s`;
}

async function reboot({ home, observer, signal }: Stage): Promise<string> {
  const server = home.named((await home.claimOf(wiki)).node);
  const sinceMs = Date.now();
  await server.stopForReboot();
  await home.strike(server, "kill");
  await sleep(rebootMs, undefined, { signal });
  const off = observer.names.filter(
    (name) => outageStartMs(observer.timelineOf(name), sinceMs, Date.now()) !== undefined,
  );
  await home.heal(server);
  await home.untilWhole();
  await untilAllAnswer({ home, observer });
  return `of ${server.name}, which ${off.join(", ")} waited for; all answered after ${Math.round((Date.now() - sinceMs) / 1000)} s`;
}

/** The CronJob is suspended and the visitors only read, so that nothing changes but what PostgreSQL writes by itself. */
async function rest({ home, observer, minutes, signal }: Stage): Promise<string> {
  const suspend = (isOn: boolean): Promise<string> =>
    home.type(`kubectl patch cronjob dump -p '{"spec": {"suspend": ${isOn}}}'`);
  const restMs = Math.max(120_000, minutes * 5000);
  observer.isWriting = false;
  await suspend(true);
  await sleep(60_000, undefined, { signal });
  const first = await home.commitIndex();
  await sleep(restMs, undefined, { signal });
  const last = await home.commitIndex();
  await suspend(false);
  observer.isWriting = true;
  const { routine, others } = await commitsBetween(home.servers[0].dataDirectory, first, last);
  const causes = [...routine].map(([cause, count]) => `, ${count} for ${cause}`).join("");
  const summary = `${last - first} commits in ${restMs / 1000} s${causes}`;
  if (others.length > 0) throw new Error(`${summary}, and ${others.length} others:\n${others.slice(0, 10).join("\n")}`);
  return summary;
}

/** With the share of the time after which each begins. */
const steps: readonly (readonly [share: number, name: string, step: Step])[] = [
  [0.03, "rolling upgrade", upgrade],
  [0.12, "updates", update],
  [0.22, "update of Traefik", updateProxy],
  [0.3, "planned reboot", reboot],
  [0.45, "stop and start", stopAndStart],
  [0.75, "at rest", rest],
];

/** Connects once itself, to show that the server would have logged it. */
async function sshFindings(home: Home): Promise<readonly string[]> {
  const [log = ""] = globSync(join(await home.directoryOf(shell), "**/sshd.log"));
  const connections = (): readonly string[] => readFileSync(log, "utf8").match(/^Connection from .*/gm) ?? [];
  const logged = connections();
  const address = await home.addressOf(shell.name);
  await home.type(`socat -T 2 -u TCP:${address}:${sshPort} - | grep OpenSSH`);
  await home.until("the SSH server to log a connection", () => connections().length > logged.length);
  return logged.map((line) => `the SSH server has logged: ${line}`);
}

async function appFindings({ home, observer }: Stage): Promise<readonly string[]> {
  const findings: string[] = [];
  const { code, report } = await home.runApps();
  if (code !== 0) findings.push(`at the end, revoada apps exits with ${code}`);
  const stateOf = (name: string): string | undefined => report.apps.find((app) => app.name === name)?.state;
  for (const { name, frontPage } of webApps) {
    const status = await home.hub.run(
      "curl",
      "-sSm",
      "5",
      "-o",
      "/dev/null",
      "-w",
      "%{http_code}",
      `https://${hostOf(name)}/`,
    );
    if (status !== (frontPage?.slice(-3) ?? "200")) findings.push(`${name} answers / with ${status}`);
    if (stateOf(name) !== "up") findings.push(`at the end, ${name} answers and is ${stateOf(name)}`);
    const lost = await observer.visitorOf(name).takeLost();
    if (lost.length > 0) findings.push(`${name} has lost ${lost.length} records`);
    for (const { fault } of falseAlarms(observer.timelineOf(name)))
      findings.push(`${name} answered, and was down: ${fault?.message}`);
  }
  for (const name of otherApps)
    if (stateOf(name) !== "running") findings.push(`at the end, ${name} runs and is ${stateOf(name)}`);
  return findings;
}

/** Returns the findings. */
export async function runQuiet(options: QuietOptions): Promise<readonly string[]> {
  const { directory, minutes, signal, say } = options;
  const obstacle = whyNoApps();
  if (obstacle !== undefined) throw new Error(obstacle);
  const next = await bundle(join(directory, "program"));
  // Node resolves the link when a program starts.
  const main = join(directory, "main");
  symlinkSync(await bundleCommit(earlierCommit, join(directory, "earlier")), main);
  const installRelease = (): void => {
    rmSync(main);
    symlinkSync(next, main);
  };
  await using home = new Home(directory, { main, signal });
  await home.start();
  await home.servers[0].revoada(
    "https",
    "enable",
    "--email",
    "admin@example.org",
    "--accept-terms",
    "--server",
    authorityUrl,
  );
  await home.install(webApps);
  await installOtherApps(home);
  await using observer = new Observer(home, webApps);
  await untilAllAnswer({ home, observer });
  await home.addWebhook();

  const stage = { ...options, home, observer, installRelease };
  const startedMs = Date.now();
  const untilShare = (share: number): Promise<void> =>
    sleep(Math.max(0, startedMs + share * minutes * 60_000 - Date.now()), undefined, { signal });
  const findings: string[] = [];
  const tell = (line: string): void =>
    say(`${new Date().toISOString()} ${line} (messages so far: ${home.messages().length})`);
  tell(`${webApps.length + otherApps.length} apps run`);
  for (const [share, name, step] of steps) {
    await untilShare(share);
    try {
      tell(`${name}: ${await step(stage)}`);
    } catch (error) {
      signal.throwIfAborted();
      findings.push(`${name}: ${String(error)}`);
      tell(`${name} failed: ${String(error)}`);
    }
  }
  await untilShare(1);
  findings.push(...(await appFindings(stage)), ...(await sshFindings(home)));
  const messages = home.messages();
  // Silence proves nothing if no message could have arrived.
  await home.servers[0].revoada("notify", "test");
  await home.until("the test message", () => home.messages().length > messages.length);
  return [...findings, ...messages.map(({ atMs, text }) => `a message at ${new Date(atMs).toISOString()}: ${text}`)];
}
