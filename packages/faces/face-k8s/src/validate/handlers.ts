import { forbidden, invalid, required, type FieldError } from "../api/field-error.ts";
import { at, isMap, listAt, mapAt, textAt } from "../api/object.ts";
import { checkHeaderName } from "../api/names.ts";
import { type FieldErrors, invalidEach, notNegative, oneOf, positive, validPort } from "./checks.ts";
import { validTargetPort } from "./ports.ts";

const types = ["exec", "httpGet", "tcpSocket", "grpc", "sleep"];

function actionErrors(path: string, type: string, action: unknown, graceSeconds: number): FieldErrors {
  switch (type) {
    case "exec":
      return listAt(action, "command").length === 0 ? [required(`${path}.command`)] : [];
    case "httpGet":
      return [
        ...(textAt(action, "path") === "" ? [required(`${path}.path`)] : []),
        ...validTargetPort(`${path}.port`, at(action, "port") ?? 0),
        ...oneOf(`${path}.scheme`, at(action, "scheme"), ["HTTP", "HTTPS"]),
        ...listAt(action, "httpHeaders").flatMap((header) => {
          const name = textAt(header, "name");
          return invalidEach(`${path}.httpHeaders`, name, checkHeaderName(name));
        }),
      ];
    case "sleep": {
      const seconds = Number(at(action, "seconds") ?? 0);
      if (seconds >= 0 && seconds <= graceSeconds) return [];
      const text = `must be non-negative and less than terminationGracePeriodSeconds (${graceSeconds})`;
      return [invalid(path, seconds, text)];
    }
    default:
      return type === "grpc"
        ? validPort(`${path}.port`, at(action, "port") ?? 0)
        : validTargetPort(`${path}.port`, at(action, "port") ?? 0);
  }
}

function handlerErrors(path: string, handler: unknown, graceSeconds: number): FieldErrors {
  const [type, ...others] = types.filter((one) => isMap(at(handler, one)));
  if (type === undefined) return [required(path, "must specify a handler type")];
  return [
    ...actionErrors(`${path}.${type}`, type, mapAt(handler, type), graceSeconds),
    ...others.map((other) => forbidden(`${path}.${other}`, "may not specify more than 1 handler type")),
  ];
}

const counts = ["initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold", "failureThreshold"];

function probeErrors(path: string, probe: unknown, graceSeconds: number): FieldErrors {
  if (!isMap(probe)) return [];
  const grace = probe["terminationGracePeriodSeconds"];
  const successes = probe["successThreshold"] ?? 1;
  const isReadiness = path.endsWith("readinessProbe");
  const errors: FieldError[] = [
    ...handlerErrors(path, probe, graceSeconds),
    ...counts.flatMap((field) => notNegative(`${path}.${field}`, probe[field])),
    ...positive(`${path}.terminationGracePeriodSeconds`, grace),
  ];
  if (isReadiness && grace !== undefined)
    errors.push(invalid(`${path}.terminationGracePeriodSeconds`, grace, "must not be set for readinessProbes"));
  if (!isReadiness && successes !== 1) errors.push(invalid(`${path}.successThreshold`, successes, "must be 1"));
  return errors;
}

/** Validates lifecycle hooks and probes. */
export function lifecycleErrors(path: string, container: unknown, graceSeconds: number): FieldErrors {
  const lifecycle = mapAt(container, "lifecycle");
  return [
    ...["postStart", "preStop"].flatMap((event) =>
      isMap(lifecycle[event]) ? handlerErrors(`${path}.lifecycle.${event}`, lifecycle[event], graceSeconds) : [],
    ),
    ...["livenessProbe", "readinessProbe", "startupProbe"].flatMap((probe) =>
      probeErrors(`${path}.${probe}`, at(container, probe), graceSeconds),
    ),
  ];
}

/** Plain init containers may have neither hooks nor probes. */
export function noLifecycleErrors(path: string, container: unknown): FieldErrors {
  const text = "may not be set for init containers without restartPolicy=Always";
  return ["lifecycle", "livenessProbe", "readinessProbe", "startupProbe"].flatMap((field) =>
    isMap(at(container, field)) ? [forbidden(`${path}.${field}`, text)] : [],
  );
}
