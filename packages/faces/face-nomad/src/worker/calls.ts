/** What the API asks the worker of an allocation. The answer is on `stdout`, or an error message on `stderr`. */
export type WorkerCall =
  | { readonly verb: "ls" | "stat"; readonly path: string }
  | { readonly verb: "read"; readonly path: string; readonly offset: number; readonly follow: boolean }
  /** An empty `task` means every running task. */
  | { readonly verb: "restart"; readonly task: string; readonly allTasks: boolean }
  | { readonly verb: "signal"; readonly task: string; readonly signal: string }
  | { readonly verb: "checks" };

/** The JSON of an `exit` frame. */
export type CommandExit = { readonly code?: number; readonly signal?: NodeJS.Signals; readonly error?: string };

export interface FileInfo {
  readonly Name: string;
  readonly IsDir: boolean;
  readonly Size: number;
  readonly FileMode: string;
  readonly ModTime: string;
  readonly ContentType: string;
}
