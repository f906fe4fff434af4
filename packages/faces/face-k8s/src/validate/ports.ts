import { duplicate, invalid, required, type FieldError } from "../api/field-error.ts";
import { at, listAt, textAt, scalarText } from "../api/object.ts";
import { type FieldErrors, invalidEach, oneOf, validAddress, validPort } from "./checks.ts";

export const protocols: readonly string[] = ["SCTP", "TCP", "UDP"];

/** Validates a port name (RFC 6335 §5.1). */
export function portNameTexts(name: string): readonly string[] {
  const texts: string[] = [];
  if (name.length > 15) texts.push("must be no more than 15 characters");
  if (!/^[-a-z0-9]+$/.test(name)) texts.push("must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)");
  if (!/[a-z]/.test(name)) texts.push("must contain at least one letter (a-z)");
  if (name.includes("--")) texts.push("must not contain consecutive hyphens");
  if (name.startsWith("-") || name.endsWith("-")) texts.push("must not begin or end with a hyphen");
  return texts;
}

/** A container's port by its number or name. */
export function validTargetPort(path: string, port: unknown): FieldErrors {
  return typeof port === "string" ? invalidEach(path, port, portNameTexts(port)) : validPort(path, port);
}

/** Validates the ports of a container. */
export function containerPortErrors(path: string, ports: readonly unknown[]): FieldErrors {
  const names = new Set<string>();
  return ports.flatMap((port, index) => {
    const own = `${path}[${index}]`;
    const errors: FieldError[] = [];
    const name = textAt(port, "name");
    if (name !== "") {
      const texts = portNameTexts(name);
      errors.push(...invalidEach(`${own}.name`, name, texts));
      if (texts.length === 0 && names.has(name)) errors.push(duplicate(`${own}.name`, name));
      names.add(name);
    }
    const number = at(port, "containerPort");
    const hostPort = at(port, "hostPort");
    const address = textAt(port, "hostIP");
    if (number === undefined || number === 0) errors.push(required(`${own}.containerPort`));
    else errors.push(...validPort(`${own}.containerPort`, number));
    if (hostPort !== undefined && hostPort !== 0) errors.push(...validPort(`${own}.hostPort`, hostPort));
    if (address !== "") errors.push(...validAddress(`${own}.hostIP`, address));
    return [...errors, ...oneOf(`${own}.protocol`, at(port, "protocol"), protocols)];
  });
}

/** Finds duplicate host ports within a pod. */
export function hostPortErrors(path: string, containers: readonly unknown[]): FieldErrors {
  const taken = new Set<string>();
  return containers.flatMap((container, place) =>
    listAt(container, "ports").flatMap((port, index) => {
      const number = at(port, "hostPort");
      if (number === undefined || number === 0) return [];
      const key = `${textAt(port, "protocol")}/${textAt(port, "hostIP")}/${scalarText(number)}`;
      const isTaken = taken.has(key);
      taken.add(key);
      return isTaken ? [duplicate(`${path}[${place}].ports[${index}].hostPort`, key)] : [];
    }),
  );
}

/** With `hostNetwork`, `hostPort` must equal `containerPort`. A template may omit it. */
export function hostNetworkErrors(path: string, containers: readonly unknown[], isTemplate: boolean): FieldErrors {
  return containers.flatMap((container, place) =>
    listAt(container, "ports").flatMap((port, index) => {
      const number = at(port, "containerPort") ?? 0;
      const hostPort = at(port, "hostPort") ?? 0;
      if (hostPort === number || (isTemplate && hostPort === 0)) return [];
      const text = "must match `containerPort` when `hostNetwork` is true";
      return [invalid(`${path}[${place}].ports[${index}].hostPort`, hostPort, text)];
    }),
  );
}
