import {
  chmodSync,
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { silentLogger } from "@revoada/fabric";
import { expect, onTestFinished, test, vi } from "vitest";
import { containerLogName, podLogName } from "../src/core/log-names.ts";
import { PodLogs, unpublishLogs } from "../src/pod-logs.ts";

const pod = { id: "u1", namespace: "shop", name: "web" };

function setUp() {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "revoada-logs-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const warn = vi.fn<() => void>();
  const open = (logRoot: string | undefined, id = pod.id) =>
    new PodLogs({ logRoot, logger: { ...silentLogger, warn } }, { ...pod, id }, join(folder, id));
  return { folder, root: join(folder, "log"), warn, open };
}

function run(logs: PodLogs, container: string, number: number, id: string): void {
  writeFileSync(join(logs.prepare(container), `${number}.log`), id);
  logs.link(container, number, id);
}

test("a new pod's files are below the root and closed to other users", () => {
  const { root, open } = setUp();
  run(open(root), "main", 0, "c0");
  expect(realpathSync(join(root, "containers/web_shop_main-c0.log"))).toBe(join(root, "pods/shop_web_u1/main/0.log"));
  expect(statSync(join(root, "pods/shop_web_u1")).mode & 0o007).toBe(0);
});

test("the group may enter the directories, also under the service's umask", () => {
  const { root, open } = setUp();
  const previous = process.umask(0o077);
  onTestFinished(() => void process.umask(previous));
  run(open(root), "main", 0, "c0");
  for (const path of ["containers", "pods", "pods/shop_web_u1", "pods/shop_web_u1/main"])
    expect(statSync(join(root, path)).mode & 0o777).toBe(0o750);
});

test("a container for which the root takes no directory logs to the pod's directory", () => {
  const { folder, root, open } = setUp();
  const logs = open(root);
  logs.prepare();
  writeFileSync(join(root, "pods/shop_web_u1/main"), "");
  run(logs, "main", 0, "c0");
  expect(readFileSync(join(folder, "u1/logs/main/0.log"), "utf8")).toBe("c0");
});

test("an open log in the pod's directory moves to the root and loses no line", () => {
  const { root, open } = setUp();
  const path = join(open(undefined).prepare("main"), "0.log");
  chmodSync(dirname(path), 0o700);
  const file = openSync(path, "a");
  writeSync(file, "before\n");
  open(root).link("main", 0, "c0");
  writeSync(file, "after\n");
  closeSync(file);
  expect(realpathSync(path)).toBe(join(root, "pods/shop_web_u1/main/0.log"));
  expect(readFileSync(path, "utf8")).toBe("before\nafter\n");
  expect(statSync(dirname(path)).mode & 0o777).toBe(0o750);
  expect(statSync(join(root, "pods/shop_web_u1")).mode & 0o007).toBe(0);
});

test("a move that was interrupted before its link is completed, also under another root", () => {
  const { folder, root, open } = setUp();
  run(open(root), "main", 0, "c0");
  unlinkSync(join(folder, "u1/logs"));
  expect(readdirSync(open(join(folder, "other")).prepare("main"))).toEqual(["0.log"]);
});

test("pruning deletes the old runs of one container with their links", async () => {
  const { root, open } = setUp();
  const logs = open(root);
  for (const number of [0, 1]) run(logs, "main", number, `c${number}`);
  run(logs, "side", 0, "s0");
  await logs.prune("main", 1);
  expect(readdirSync(join(root, "containers"))).toEqual(["web_shop_main-c1.log", "web_shop_side-s0.log"]);
  expect(readdirSync(join(root, "pods/shop_web_u1/main"))).toEqual(["1.log"]);
});

test("deleting a pod's logs keeps those of its successor with the same name", async () => {
  const { folder, root, open } = setUp();
  run(open(root), "main", 0, "old");
  run(open(root, "u10"), "main", 0, "new");
  await unpublishLogs(join(folder, "u1"), silentLogger);
  expect(readdirSync(join(root, "containers"))).toEqual(["web_shop_main-new.log"]);
  expect(readdirSync(join(root, "pods"))).toEqual(["shop_web_u10"]);
});

test.for([false, true])(
  "with an unusable root, logs go to the pod's directory and one warning (used before: %s)",
  (wasUsed) => {
    const { folder, root, warn, open } = setUp();
    const logs = open(root);
    if (wasUsed) run(logs, "main", 0, "c0");
    rmSync(root, { recursive: true, force: true });
    writeFileSync(root, "");
    run(logs, "main", 1, "c1");
    expect(readFileSync(join(folder, "u1/logs/main/1.log"), "utf8")).toBe("c1");
    expect(warn).toHaveBeenCalledOnce();
  },
);

test("long names are cut to a file name and keep their ids", () => {
  const long = { ...pod, name: "n".repeat(253) };
  expect(podLogName(long)).toBe(`shop_${"n".repeat(247)}_u1`);
  expect(containerLogName(long, "main", "c0")).toBe(`${"n".repeat(238)}_shop_main-c0.log`);
});

test("a name with slashes stays one file name", () => {
  expect(podLogName({ ...pod, namespace: "../a" })).toBe("..-a_web_u1");
});

test("a static pod's directory ends with its hash", () => {
  expect(podLogName({ ...pod, id: "static-0f3a" })).toBe("shop_web_0f3a");
});
