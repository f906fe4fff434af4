import type { AppsQuestion, AppsReport, ClusterApps, IncidentProgram } from "@revoada/fabric";
import { onAbort, sleep } from "@revoada/utils";
import { appOf, downSinceMs, type Finding, findingOf, readyPodOf } from "./core/answers.ts";
import type { IncidentContext } from "./observer.ts";

/** The pause before an app is asked again is a tenth of the wait so far, within these bounds. */
const minPauseMs = 1_000;
const maxPauseMs = 60_000;
/** Outlasts a request that is under way and the next, if both run into their timeouts. */
const askMs = 45_000;

/** Asks the apps of ready pods until they answer, beside the recorder, which must not wait for them. */
export class AppChecks {
  readonly #context: Pick<IncidentContext, "clock" | "signal">;
  readonly #wake: () => void;
  readonly #findings = new Map<string, Finding>();
  readonly #followed = new Map<string, AbortController>();
  /** The reports under way, by their questions. Pods share them. */
  readonly #reports = new Map<string, Promise<AppsReport>>();

  /** `wake` is called when a finding has changed. */
  constructor(context: Pick<IncidentContext, "clock" | "signal">, wake: () => void) {
    this.#context = context;
    this.#wake = wake;
    onAbort(context.signal, () => this.#forgetAllBut(new Set()));
  }

  get findings(): ReadonlyMap<string, Finding> {
    return this.#findings;
  }

  /** Asks for these pods, and no longer for others, for as long as this node records. */
  follow(apps: ClusterApps, programs: readonly IncidentProgram[], isRecorder: () => boolean): void {
    this.#forgetAllBut(new Set(programs.map(readyPodOf)));
    for (const program of programs) {
      if (this.#followed.has(readyPodOf(program)) || this.#context.signal.aborted) continue;
      const asking = new AbortController();
      this.#followed.set(readyPodOf(program), asking);
      void this.#askUntilSettled(apps, program, asking.signal, isRecorder);
    }
  }

  #forgetAllBut(pods: ReadonlySet<string>): void {
    for (const [pod, asking] of this.#followed) {
      if (pods.has(pod)) continue;
      asking.abort();
      this.#followed.delete(pod);
      this.#findings.delete(pod);
    }
  }

  async #askUntilSettled(
    apps: ClusterApps,
    program: IncidentProgram,
    signal: AbortSignal,
    isRecorder: () => boolean,
  ): Promise<void> {
    const { clock } = this.#context;
    const pod = readyPodOf(program);
    const startedMs = clock.monotonicMs();
    while (!signal.aborted) {
      if (!isRecorder()) return this.#forgetAllBut(new Set());
      const finding = await this.#ask(apps, program);
      if (signal.aborted) return;
      const isNew = JSON.stringify(finding) !== JSON.stringify(this.#findings.get(pod));
      this.#findings.set(pod, finding);
      if (isNew) this.#wake();
      if (finding.check === "answered" || finding.check === "unchecked") return;
      const pauseMs = Math.min(maxPauseMs, Math.max(minPauseMs, (clock.monotonicMs() - startedMs) / 10));
      await sleep(pauseMs, { clock, signal });
    }
  }

  /** Only an app's id can be asked for, and a report without a question may be a minute old. */
  async #ask(apps: ClusterApps, program: IncidentProgram): Promise<Finding> {
    const listed = await this.#report(apps, {});
    const app = appOf(listed, program);
    const hasUrls = app !== undefined && app.urls.length > 0;
    const report = hasUrls ? await this.#report(apps, { ask: [app.id], waitMs: askMs }) : listed;
    const finding = findingOf(report, program, Math.round(this.#context.clock.wallMs()));
    const earlier = this.#findings.get(readyPodOf(program));
    // The requests to an app that hangs can outlast the question.
    if (finding.check === "pending" && earlier?.check === "failed" && app?.state === "down") return earlier;
    if (finding.check !== "failed") return finding;
    if (earlier?.check === "failed") return { ...finding, sinceMs: earlier.sinceMs };
    const detailed = appOf(await this.#report(apps, { details: true }), program);
    return detailed?.state === "down" ? { ...finding, sinceMs: downSinceMs(detailed) } : finding;
  }

  #report(apps: ClusterApps, question: AppsQuestion): Promise<AppsReport> {
    const key = JSON.stringify(question);
    const report = this.#reports.get(key) ?? apps.report(question).finally(() => this.#reports.delete(key));
    this.#reports.set(key, report);
    return report;
  }
}
