/** Apps in every state, with a past that no test could wait for. */
import type { App, AppState } from "@revoada/fabric";

const dayMs = 86_400_000;
const nowMs = Date.now();

function app(
  name: string,
  changes: readonly [days: number, state: AppState, why?: string][],
  more: Partial<App> = {},
): App {
  const history = changes.map(([days, state, why]) => ({ atMs: nowMs - days * dayMs, state, why }));
  return {
    ...{ id: name, name, namespace: name, isProject: true, isMuted: false, history },
    ...{ state: history.at(-1)?.state ?? "unknown", sinceMs: history.at(-1)?.atMs },
    ...{ unchecked: [], programs: [], claims: [], nodes: [] },
    urls: [{ url: `https://${name}.example.org`, ingress: name, address: "192.0.2.250", status: 200 }],
    backup: { state: "saved", atMs: nowMs - dayMs / 3 },
    survival: { state: "survives" },
    ...more,
  };
}

const tenSeconds = 10_000 / dayMs;

export const monthOfApps: readonly App[] = [
  app("blog", [
    [40, "up"],
    [20, "down", "web answers 503"],
    [20 - tenSeconds, "up"],
    [9, "unknown"],
    [6, "up"],
  ]),
  app(
    "calendar",
    [
      [3, "starting"],
      [2.99, "up"],
    ],
    {
      urls: [{ url: "https://*.calendar.example.org", ingress: "calendar" }],
      backup: { state: "no-data" },
      survival: { state: "doubtful", why: "whether node-3 has the files of /etc/calendar" },
    },
  ),
  app(
    "git",
    [
      [25, "up"],
      [12, "stopped"],
      [10, "up"],
      [1.5, "failing", "the job dump keeps failing"],
    ],
    {
      fault: { link: "job", message: "the job dump keeps failing" },
      unchecked: ["port 22 is not asked"],
      isMuted: true,
      mutedUntilMs: nowMs + dayMs,
      backup: { state: "partial", atMs: nowMs - dayMs, why: "the claim lfs is in no backup" },
    },
  ),
  app(
    "photos",
    [
      [31, "up"],
      [15, "down", "db exits with 1"],
      [14.5, "up"],
      [tenSeconds, "down", "db exits with 1"],
    ],
    {
      fault: { link: "pod", message: "db exits with 1" },
      urls: [{ url: "https://photos.example.org", ingress: "photos", address: "192.0.2.250", status: 502 }],
      backup: { state: "never" },
      survival: { state: "at-risk", why: "the claim library exists only on node-7" },
    },
  ),
  app("queue", [[18, "running"]], { urls: [], unchecked: ["it has no URL"] }),
];
