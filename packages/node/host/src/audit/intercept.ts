import { mapAsync } from "@revoada/utils";
import { AuditedCall, type Recorder, type Rule } from "./call.ts";

type Method = (...input: unknown[]) => unknown;

/** A view of an object with some members replaced. Its other methods run on the object itself, which may have private fields. */
export function overlay<Target extends object>(target: Target, members: Partial<NoInfer<Target>>): Target {
  return new Proxy(target, {
    get(_, name) {
      if (Object.hasOwn(members, name)) return members[name as keyof Target];
      const member: unknown = target[name as keyof Target];
      return typeof member === "function" && name !== "constructor" ? member.bind(target) : member;
    },
  });
}

/** Replacements for the methods that have a rule. Each of them must return a promise or an async iterable. */
export function auditedMethods<Target extends object>(
  target: Target,
  rules: { readonly [Name in keyof NoInfer<Target>]?: Rule },
  recorder: () => Recorder,
): Partial<Target> {
  const audit = (name: string, rule: Rule, input: unknown[]): unknown => {
    const call = new AuditedCall(recorder(), name, rule, input);
    if (isStream(input[0])) input[0] = counted(input[0], call);
    try {
      const result = (target[name as keyof Target] as Method)(...input);
      if (isStream(result)) return overlay(result, { [Symbol.asyncIterator]: () => observed(result, call) });
      return settle(Promise.resolve(result), call, (value) => call.succeed(value));
    } catch (error) {
      call.fail(error);
      throw error;
    }
  };
  const present = Object.entries(rules as Record<string, Rule>).filter(([name]) => name in target);
  const methods = present.map(([name, rule]) => [name, (...input: unknown[]) => audit(name, rule, input)]);
  return Object.fromEntries(methods) as Partial<Target>;
}

/** A view of an object that records the calls of the methods that have a rule. */
export function audited<Target extends object>(...input: Parameters<typeof auditedMethods<Target>>): Target {
  return overlay(input[0], auditedMethods(...input));
}

function isStream(value: unknown): value is AsyncIterable<unknown> {
  return typeof value === "object" && value !== null && Symbol.asyncIterator in value;
}

function settle<Value>(work: Promise<Value>, call: AuditedCall, onValue: (value: Value) => void): Promise<Value> {
  return work.then(
    (value) => {
      onValue(value);
      return value;
    },
    (error: unknown) => {
      call.fail(error);
      throw error;
    },
  );
}

function counted(upload: AsyncIterable<unknown>, call: AuditedCall): AsyncIterable<unknown> {
  return mapAsync(upload, (chunk) => {
    call.item(chunk);
    return chunk;
  });
}

function observed(stream: AsyncIterable<unknown>, call: AuditedCall): AsyncIterator<unknown> {
  const items = stream[Symbol.asyncIterator]();
  const onStep = (step: IteratorResult<unknown>): void => (step.done === true ? call.succeed() : call.item(step.value));
  return {
    next: () => (call.isRecorded ? items.next() : settle(items.next(), call, onStep)),
    async return() {
      call.succeed();
      return (await items.return?.()) ?? { done: true, value: undefined };
    },
  };
}
