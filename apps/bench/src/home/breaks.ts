/** Twenty mistakes and accidents of a home server. They come from running such servers, not from the code that is to notice them. */
import { globSync, renameSync } from "node:fs";
import { join } from "node:path";
import { type HomeApp, objectsOf } from "./home-app.ts";
import type { Home } from "./home.ts";

/** Undoes a break as the owner would. */
type Repair = () => Promise<unknown>;

/** One way to keep visitors from an app. */
export interface Break {
  readonly name: string;
  /** The only app that it touches. Without one, it concerns the whole cluster. */
  readonly app?: HomeApp;
  /** Why the cluster cannot see it, by design. It is still played and repaired. */
  readonly invisible?: string;
  readonly strike: (home: Home) => Promise<Repair>;
}

const project = (name: string, more: Partial<HomeApp> = {}): HomeApp => ({
  name,
  kind: "compose",
  data: "local",
  ...more,
});
const deployment = (name: string): HomeApp => ({ name, kind: "kubernetes", data: "local" });

const blog = deployment("blog");

/** No break is aimed at these. */
export const bystanders: readonly HomeApp[] = [blog, project("photos", { hasDatabase: true, data: "standby" })];

function ofApp(name: string, app: HomeApp, strike: (home: Home, app: HomeApp) => Promise<Repair>): Break {
  return { name, app, strike: (home) => strike(home, app) };
}

/** A break and its repair that are typed at the workstation. */
function typed(mistake: string, repair: string): Break["strike"] {
  return async (home) => {
    await home.type(mistake);
    return () => home.type(repair);
  };
}

/** Runs `compose up` with a further variable, and gives up on it after a while. */
async function upWithVariable(home: Home, { name }: HomeApp, variable: string): Promise<Repair> {
  await home.type(`cd ${name}; echo '{ services: { web: { environment: [${variable}] } } }' >compose.override.yaml
    revoada compose up -f compose.yaml -f compose.override.yaml --wait-timeout 20s || true`);
  return () => home.type(`cd ${name}; rm compose.override.yaml; revoada compose up`);
}

function patchContainer(name: string, path: string, value: unknown): Break["strike"] {
  const patch = JSON.stringify([{ op: "add", path: `/spec/template/spec/containers/0/${path}`, value }]);
  return typed(`kubectl patch deployment ${name} --type json -p '${patch}'`, `kubectl rollout undo deployment ${name}`);
}

async function damageDatabase(home: Home, app: HomeApp): Promise<Repair> {
  const [file] = globSync(join(await home.directoryOf(app), "**/global/pg_control"));
  if (file === undefined) throw new Error(`${app.name} has no pg_control`);
  renameSync(file, `${file}.lost`);
  // The command may die with its container.
  await home.type(`kubectl -n ${app.name} exec deployment/db -- kill -QUIT 1 || true`);
  return () => {
    renameSync(`${file}.lost`, file);
    return home.type(`kubectl -n ${app.name} rollout restart deployment/db`);
  };
}

async function changeDatabasePassword(home: Home, { name }: HomeApp): Promise<Repair> {
  const setPassword = (password: string): Promise<string> =>
    home.type(
      `kubectl -n ${name} exec deployment/db -- sh -c 'psql -U web -c "alter role web password \\$\\$${password}\\$\\$"'`,
    );
  await setPassword("rotated");
  return () => setPassword("${POSTGRES_PASSWORD}");
}

async function loseDirectory(home: Home, app: HomeApp): Promise<Repair> {
  const directory = await home.directoryOf(app);
  const elsewhere = join(home.hub.directory, `${app.name}-data`);
  renameSync(directory, elsewhere);
  await home.type(`kubectl delete pod -l app=${app.name} --wait=false`);
  return async () => renameSync(elsewhere, directory);
}

async function deleteSecret(home: Home, app: HomeApp): Promise<Repair> {
  await home.type(`kubectl delete secret ${app.name}; kubectl delete pod -l app=${app.name} --wait=false`);
  return () => home.servers[0].apply(...objectsOf(app).slice(0, 1));
}

async function denyAll(home: Home, { name }: HomeApp): Promise<Repair> {
  await home.servers[0].apply({
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name, namespace: "default" },
    spec: { podSelector: { matchLabels: { app: name } }, policyTypes: ["Ingress"] },
  });
  return () => home.type(`kubectl delete networkpolicy ${name}`);
}

async function pullPlug(home: Home): Promise<Repair> {
  const server = home.named((await home.claimOf(blog)).node);
  await home.strike(server, "kill");
  return () => home.heal(server);
}

/** As after a hardening guide that knows nothing of the cluster's ports. */
async function closeHttpsPort(home: Home): Promise<Repair> {
  const onAll = (rules: string): Promise<unknown> =>
    Promise.all(home.servers.map((server) => server.run("nft", rules)));
  await onAll(`add table inet hardening
    add chain inet hardening arriving { type filter hook prerouting priority raw; }
    add rule inet hardening arriving iifname eth0 tcp dport 443 drop`);
  return () => onAll("delete table inet hardening");
}

/** As when a new version of its manifest has the default type. DNS still leads to the address that it had. */
async function withdrawAddress(home: Home): Promise<Repair> {
  const address = await home.addressOf("traefik");
  const patch = (spec: object): Promise<string> =>
    home.type(`kubectl -n traefik patch service traefik -p '${JSON.stringify({ spec })}'`);
  await patch({ type: "ClusterIP", externalTrafficPolicy: null });
  return () => patch({ type: "LoadBalancer", externalTrafficPolicy: "Local", loadBalancerIP: address });
}

const fillVolume =
  "for size in 1M 64k 4k; do dd if=/dev/urandom of=/data/film$size bs=$size count=2000 conv=fsync; sync -f /data; done";
const signalServer = (signal: string): string => `sh -c 'kill -${signal} $(cat /tmp/server.pid)'`;
const middlewares = "traefik.ingress.kubernetes.io/router.middlewares";
const misspellArgument = JSON.stringify([
  { op: "add", path: "/spec/template/spec/containers/0/args/-", value: "--acesslog=true" },
]);

/** Those of single apps, then those of the cluster. */
export const breaks: readonly Break[] = [
  // The app.
  ofApp("crashing-update", project("recipes"), (home, app) => upWithVariable(home, app, "UNKNOWN_SETTING=1")),
  ofApp(
    "frozen",
    deployment("music"),
    typed(
      `kubectl exec deployment/music -- ${signalServer("STOP")}`,
      `kubectl exec deployment/music -- ${signalServer("CONT")}`,
    ),
  ),
  ofApp("out-of-memory", deployment("movies"), patchContainer("movies", "resources", { limits: { memory: "20Mi" } })),
  ofApp("misspelt-image", deployment("books"), patchContainer("books", "image", "home/wbe:2")),
  // Its database.
  ofApp("damaged-database", project("budget", { hasDatabase: true }), damageDatabase),
  ofApp("database-password", project("forum", { hasDatabase: true }), changeDatabasePassword),
  // Its disk.
  ofApp(
    "full-volume",
    project("scans", { data: "standby" }),
    typed(
      `kubectl -n scans exec deployment/web -- sh -c '${fillVolume}' || true`,
      "kubectl -n scans exec deployment/web -- sh -c 'rm /data/film*; sync -f /data'",
    ),
  ),
  ofApp("lost-directory", deployment("podcasts"), loseDirectory),
  {
    ...ofApp("wrong-mount", deployment("calendar"), patchContainer("calendar", "volumeMounts/0/mountPath", "/date")),
    invisible: "not seen: it answers 200, and no check knows its records",
  },
  // Its configuration.
  ofApp("listens-on-loopback", project("wiki"), (home, app) => upWithVariable(home, app, '"LISTEN=127.0.0.1:8080"')),
  ofApp("deleted-secret", deployment("chat"), deleteSecret),
  // The way to it.
  ofApp(
    "wrong-selector",
    deployment("feeds"),
    typed("kubectl set selector service feeds app=feed", "kubectl set selector service feeds app=feeds"),
  ),
  ofApp(
    "missing-middleware",
    deployment("contacts"),
    typed(
      `kubectl annotate ingress contacts ${middlewares}=login@file`,
      `kubectl annotate ingress contacts ${middlewares}-`,
    ),
  ),
  ofApp("expired-certificate", deployment("passwords"), async (home, app) => {
    await home.storeCertificate(app, -1);
    return () => home.storeCertificate(app, 90);
  }),
  ofApp("deleted-certificate", deployment("bookmarks"), async (home, app) => {
    await home.type(`kubectl delete secret ${app.name}-tls`);
    return () => home.storeCertificate(app, 90);
  }),
  ofApp("network-policy", deployment("garden"), denyAll),
  // The cluster.
  { name: "closed-port", strike: closeHttpsPort },
  { name: "withdrawn-address", strike: withdrawAddress },
  {
    name: "crashing-proxy",
    // The update keeps the old pods, until the owner wonders why it has no effect.
    strike: typed(
      `kubectl -n traefik patch daemonset traefik --type json -p '${misspellArgument}'
      kubectl -n traefik delete pods --all --wait=false`,
      "kubectl -n traefik rollout undo daemonset traefik",
    ),
  },
  { name: "pulled-plug", strike: pullPlug },
];
