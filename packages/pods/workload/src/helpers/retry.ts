export { keepWatching, retry, retryDelayMs, sleep, type TaskContext } from "@revoada/utils";
