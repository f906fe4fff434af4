import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { createInterface } from "node:readline";

/** A minimal Kubernetes client over keep-alive connections. */
export class ApiClient implements Disposable {
  readonly #agent: Agent;
  readonly #server: URL;
  readonly #authorization: string;

  constructor(kubeconfig: string) {
    const field = (name: string): string => new RegExp(`${name}: "?([^\\s"]+)`).exec(kubeconfig)?.[1] ?? "";
    // Drops an idle connection before kube-apiserver does, which could cross with a request.
    this.#agent = new Agent({
      keepAlive: true,
      timeout: 60_000,
      ca: Buffer.from(field("certificate-authority-data"), "base64"),
    });
    this.#server = new URL(field("server"));
    this.#authorization = `Bearer ${field("token")}`;
  }

  /** Resolves when the response headers arrive. Rejects on an error status. */
  open(method: string, path: string, body?: Buffer): Promise<IncomingMessage> {
    const { hostname: host, port } = this.#server;
    const headers = {
      authorization: this.#authorization,
      ...(method === "PATCH" && { "content-type": "application/merge-patch+json" }),
    };
    return new Promise((resolve, reject) => {
      request({ agent: this.#agent, host, port, method, path, headers }, (response) => {
        if ((response.statusCode ?? 0) < 300) resolve(response);
        else reject(new Error(`${method} ${path} failed with status ${response.resume().statusCode}`));
      })
        .on("error", reject)
        .end(body);
    });
  }

  /** Resolves when the whole response has been received. */
  async call(method: string, path: string, body?: Buffer): Promise<void> {
    const response = await this.open(method, path, body);
    await new Promise((resolve, reject) => response.on("end", resolve).on("error", reject).resume());
  }

  send(method: string, path: string, object: object): Promise<void> {
    return this.call(method, path, Buffer.from(JSON.stringify(object)));
  }

  /** The events of a watch, until the server ends it. */
  async *watch<Type>(path: string): AsyncGenerator<{ readonly type: string; readonly object: Type }> {
    using lines = createInterface(await this.open("GET", path));
    for await (const line of lines) {
      const event = JSON.parse(line) as { type: string; object: Type };
      if (event.type === "ERROR") throw new Error(`the watch of ${path} failed: ${line}`);
      yield event;
    }
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }
}
