import { Agent, get } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import type { Pod } from "@revoada/workload/objects";
import { addressOf } from "./pod-watch.ts";

const visitorCount = 4;
const pauseMs = 10;
const timeoutMs = 1_000;

/** Clients that continuously send requests to ready pods, without retries. */
export class Visitors {
  answered = 0;
  failed = 0;
  readonly #ready: () => readonly Pod[];
  /** When each pod answered for the first time, on the monotonic clock. */
  readonly #firstAnswers = new Map<string, number>();
  readonly #visiting: Promise<unknown>;
  readonly #connections = new Agent({ keepAlive: true });
  #isStopped = false;
  #turn = 0;

  /** `ready`: the pods that may be sent requests at the moment. */
  constructor(ready: () => readonly Pod[]) {
    this.#ready = ready;
    this.#visiting = Promise.all(Array.from({ length: visitorCount }, () => this.#visit()));
  }

  firstAnswerMs(pod: Pod): number | undefined {
    return this.#firstAnswers.get(pod.metadata.uid ?? "");
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#visiting;
    this.#connections.destroy();
  }

  async #visit(): Promise<void> {
    while (!this.#isStopped) {
      const pods = this.#ready();
      const pod = pods[(this.#turn += 1) % Math.max(1, pods.length)];
      const address = pod === undefined ? undefined : addressOf(pod);
      if (pod !== undefined && address !== undefined) {
        if (await this.#request(address)) this.#countAnswer(pod);
        else this.failed += 1;
      }
      await pause(pauseMs);
    }
  }

  #countAnswer({ metadata: { uid = "" } }: Pod): void {
    this.answered += 1;
    if (!this.#firstAnswers.has(uid)) this.#firstAnswers.set(uid, performance.now());
  }

  #request(url: string): Promise<boolean> {
    return new Promise((resolve) => {
      const request = get(url, { agent: this.#connections, timeout: timeoutMs }, (response) => {
        response.resume();
        response.once("end", () => resolve(response.statusCode === 200));
        response.once("error", () => resolve(false));
      });
      request.once("timeout", () => request.destroy(new Error(`no answer within ${timeoutMs} ms`)));
      request.once("error", () => resolve(false));
    });
  }
}
