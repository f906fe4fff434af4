/**
 * Tools by which a failure leaves a trace: in the log, in a node's health, or as a stated reason for ignoring it.
 *
 * @packageDocumentation
 */
export { isDefect } from "./defect.ts";
export { FailureMonitor, type FailingTask } from "./failure-monitor.ts";
export { ignore, onIgnoredDefect, unlessCode, unlessMissing } from "./handlers.ts";
export { Mutex } from "./mutex.ts";
export { quietLogger } from "./quiet-logger.ts";
export { TaskFailures, type TaskFailuresOptions } from "./task-failures.ts";
