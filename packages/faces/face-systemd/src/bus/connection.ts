import type { Socket } from "node:net";
import type { Logger } from "@revoada/fabric";
import { messageOf } from "@revoada/utils";
import { busError, CallError } from "../core/errors.ts";
import { type BusObject, callMethod, type Methods } from "./objects.ts";
import { decodeMessage, encodeMessage, type Message, messageLength, messageTypes } from "./wire.ts";

const busName = "org.freedesktop.DBus";
const busPath = "/org/freedesktop/DBus";
const serviceUniqueName = ":1.0";
const noReplyExpected = 1;
const limits = { messageBytes: 256 << 10, unsentBytes: 16 << 20, matches: 1024, authenticationMs: 10_000 };

export type Signal = Required<Pick<Message, "path" | "interface" | "member" | "signature" | "body">>;

export interface ConnectionOptions {
  /** The client's name on the bus. */
  readonly uniqueName: string;
  /** The well-known name of the only service on the bus. */
  readonly serviceName: string;
  /** 32 hexadecimal digits. */
  readonly busId: string;
  readonly logger: Logger;
  /** Finds the object of the service that a call addresses. Throws `CallError`. */
  readonly resolve: (call: Message) => Promise<BusObject>;
  /** Called with the outcome of each call, except those of the bus itself. */
  readonly onAnswer: (call: Message, bytes: number, errorName: string | undefined) => void;
  /** Called for a client that spoke and left without being accepted. */
  readonly onRefused: () => void;
}

function matchesRule(rule: string, signal: Signal, senders: readonly string[]): boolean {
  return [...rule.matchAll(/(\w+)=(?:'([^']*)'|([^,]*))/g)].every(([, key = "", quoted, plain = ""]) => {
    const value = quoted ?? plain;
    if (key === "type") return value === "signal";
    if (key === "sender") return senders.includes(value);
    if (key === "path" || key === "interface" || key === "member") return signal[key] === value;
    if (key === "path_namespace") return value === "/" || `${signal.path}/`.startsWith(`${value}/`);
    return !/^arg\d+$/.test(key) || signal.body[Number(key.slice(3))] === value;
  });
}

/**
 * One client of a bus that has a single service. Plays the part of the bus daemon too.
 *
 * The permissions of the socket decide who connects, so the user id that a client states is not checked.
 */
export class BusConnection {
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #rules: string[] = [];
  #phase: "anonymous" | "challenged" | "accepted" | "direct" | "bus" = "anonymous";
  #serial = 0;
  #isRefused = false;
  /** Signals that wait for the reply to the call in progress: a client must learn a job's path before the job ends. */
  #held: Signal[] | undefined;

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    socket.on("error", () => undefined).setTimeout(limits.authenticationMs, () => this.close());
  }

  /** Answers calls in order until the client disconnects or breaks the protocol. */
  async serve(): Promise<void> {
    let input = Buffer.alloc(0);
    try {
      for await (const chunk of this.#socket) {
        input = Buffer.concat([input, chunk as Buffer]);
        for (let used = await this.#consume(input); used > 0; used = await this.#consume(input))
          input = input.subarray(used);
        if (input.length > limits.messageBytes)
          throw new Error(`a message is larger than ${limits.messageBytes} bytes`);
      }
    } catch (error) {
      this.#options.logger.debug("closed a D-Bus connection", { error });
    }
    if (this.#isRefused) this.#options.onRefused();
    this.close();
  }

  /** True for a client that talks to the service without greeting the bus. It gets all signals. */
  get isDirect(): boolean {
    return this.#phase === "direct" && this.#serial > 0;
  }

  emit(signal: Signal): void {
    const senders = [serviceUniqueName, this.#options.serviceName];
    if (this.#held !== undefined) this.#held.push(signal);
    else if (this.isDirect || this.#rules.some((rule) => matchesRule(rule, signal, senders)))
      this.#send({
        ...signal,
        type: messageTypes.signal,
        sender: this.isDirect ? this.#options.serviceName : serviceUniqueName,
      });
  }

  close(): void {
    this.#socket.destroy();
  }

  /** Handles the first line or message, and returns its length; 0 when it is incomplete. */
  async #consume(input: Buffer): Promise<number> {
    if (this.#phase !== "direct" && this.#phase !== "bus") {
      const end = input.indexOf("\r\n");
      if (end >= 0) this.#authenticate(input.toString("latin1", input[0] === 0 ? 1 : 0, end));
      return end < 0 ? 0 : end + 2;
    }
    if (input.length < 16 || input.length < messageLength(input)) return 0;
    const message = decodeMessage(input.subarray(0, messageLength(input)));
    if (message.type === messageTypes.call) await this.#answer(message, messageLength(input));
    return messageLength(input);
  }

  #authenticate(line: string): void {
    const reply = (text: string): void => this.#write(Buffer.from(`${text}\r\n`));
    this.#isRefused = this.#phase !== "accepted";
    if (line === "BEGIN") {
      if (this.#phase !== "accepted") throw new Error("the client did not authenticate");
      this.#phase = "direct";
      this.#socket.setTimeout(0);
    } else if (line === "AUTH EXTERNAL") {
      this.#phase = "challenged";
      reply("DATA");
    } else if (line.startsWith(this.#phase === "challenged" ? "DATA" : "AUTH EXTERNAL ")) {
      this.#phase = "accepted";
      this.#isRefused = false;
      reply(`OK ${this.#options.busId}`);
    } else reply(/^(AUTH|CANCEL|ERROR)/.test(line) ? "REJECTED EXTERNAL" : "ERROR");
  }

  async #answer(call: Message, bytes: number): Promise<void> {
    const { uniqueName, busId } = this.#options;
    const held: Signal[] = (this.#held = []);
    const sender = call.destination === busName ? busName : serviceUniqueName;
    let reply: Omit<Message, "serial">;
    try {
      reply = { type: messageTypes.reply, ...(await callMethod(await this.#target(call), call, busId)) };
    } catch (error) {
      const errorName = error instanceof CallError ? error.busName : `${busName}.Error.Failed`;
      reply = { type: messageTypes.error, errorName, signature: "s", body: [messageOf(error)] };
    }
    if (sender !== busName) this.#options.onAnswer(call, bytes, reply.errorName);
    const route = { sender, destination: uniqueName };
    if (((call.flags ?? 0) & noReplyExpected) === 0) this.#send({ ...reply, ...route, replySerial: call.serial });
    if (sender === busName && call.member === "Hello")
      this.#send({
        ...route,
        type: messageTypes.signal,
        path: busPath,
        interface: busName,
        member: "NameAcquired",
        signature: "s",
        body: [uniqueName],
      });
    this.#held = undefined;
    for (const signal of held) this.emit(signal);
  }

  async #target(call: Message): Promise<BusObject> {
    const { destination = serviceUniqueName } = call;
    if (destination === busName) return { interfaces: [{ name: busName, methods: this.#busMethods() }] };
    if (destination === serviceUniqueName || destination === this.#options.serviceName)
      return this.#options.resolve(call);
    throw busError("ServiceUnknown", `The name ${destination} was not provided by any .service files`);
  }

  #busMethods(): Methods {
    const { uniqueName, serviceName, busId } = this.#options;
    const names = [busName, serviceName, serviceUniqueName, uniqueName];
    const ownerOf = (name: string): string => {
      if (!names.includes(name))
        throw busError("NameHasNoOwner", `Could not get owner of name '${name}': no such name`);
      return name === serviceName ? serviceUniqueName : name;
    };
    const hello = (): [string] => {
      this.#phase = "bus";
      return [uniqueName];
    };
    const addMatch = (rule: string): void => {
      if (this.#rules.length >= limits.matches || rule.length > 1024)
        throw busError("LimitsExceeded", "Too many or too long match rules.");
      this.#rules.push(rule);
    };
    const removeMatch = (rule: string): void => {
      if (!this.#rules.includes(rule)) throw busError("MatchRuleNotFound", "No such match rule.");
      this.#rules.splice(this.#rules.indexOf(rule), 1);
    };
    const alreadyRunning = 2;
    return {
      Hello: ["", "s", hello],
      AddMatch: ["s", "", addMatch],
      RemoveMatch: ["s", "", removeMatch],
      GetId: ["", "s", () => [busId]],
      ListNames: ["", "as", () => [names]],
      ListActivatableNames: ["", "as", () => [[busName]]],
      NameHasOwner: ["s", "b", (name: string) => [names.includes(name)]],
      GetNameOwner: ["s", "s", (name: string) => [ownerOf(name)]],
      StartServiceByName: ["su", "u", (name: string) => [ownerOf(name) && alreadyRunning]],
    };
  }

  #send(message: Omit<Message, "serial">): void {
    this.#serial = (this.#serial % 0xffff_ffff) + 1;
    this.#write(encodeMessage({ ...message, serial: this.#serial, flags: noReplyExpected }));
  }

  #write(bytes: Buffer): void {
    if (this.#socket.writableLength > limits.unsentBytes) this.close();
    else if (this.#socket.writable) this.#socket.write(bytes);
  }
}
