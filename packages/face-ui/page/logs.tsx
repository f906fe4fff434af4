import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Instance } from "../src/protocol.ts";
import { follow, reasonOf } from "./client.ts";
import { useAttempts } from "./hooks.ts";

const maxCharacters = 200_000;
const [paintMs, retryMs] = [100, 5000];
// oxlint-disable-next-line no-control-regex -- the colour codes of terminals
const colourCodes = /\u001B\[[\d;]*[A-Za-z]/g;

/** `run` changes when the container may have started again. */
function Output({ path, run }: { readonly path: string; readonly run: string }) {
  const [text, setText] = useState("");
  const [status, setStatus] = useState("Connecting…");
  const box = useRef<HTMLPreElement>(null);
  const isAtEnd = useRef(true);
  const read = async (signal: AbortSignal): Promise<boolean> => {
    let received = "";
    const paint = (): void => {
      if (received !== "" && !signal.aborted) setText(received.replaceAll(colourCodes, ""));
    };
    const timer = setInterval(paint, paintMs);
    const failure = await follow(path, signal, (message) => {
      received = (received + (message.text ?? "")).slice(-maxCharacters);
      setStatus("Following.");
    }).then(() => undefined, reasonOf);
    clearInterval(timer);
    paint();
    if (!signal.aborted) setStatus(failure ?? "This run has ended.");
    return failure === undefined;
  };
  useAttempts(run, read, retryMs);
  useLayoutEffect(() => {
    if (isAtEnd.current) box.current?.scrollTo(0, box.current.scrollHeight);
  }, [text]);
  const onScroll = ({
    currentTarget: { scrollTop, scrollHeight, clientHeight },
  }: {
    currentTarget: HTMLElement;
  }): void => {
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < 24;
  };
  return (
    <div class="logs">
      <pre ref={box} role="log" aria-label="Output" aria-live="off" tabIndex={0} onScroll={onScroll}>
        {text}
      </pre>
      <p>{status}</p>
    </div>
  );
}

/** The output of one container of these pods. When its pod is gone, the next one is shown. */
export function Logs({ instances }: { readonly instances: readonly Instance[] }) {
  const [chosen, choose] = useState<string>();
  const [isPrevious, setPrevious] = useState(false);
  const sources = instances
    .filter(({ node }) => node !== "")
    .flatMap((pod) =>
      pod.containers.map((container) => ({
        pod,
        title: pod.containers.length > 1 ? `${pod.name} · ${container}` : pod.name,
        path: `logs?${new URLSearchParams({ pod: pod.id, container })}`,
      })),
    );
  const source = sources.find(({ path }) => path === chosen) ?? sources[0];
  // The order of the pods changes with their states, and the choice must not.
  useLayoutEffect(() => choose(source?.path), [source?.path]);
  if (source === undefined) return null;
  const { restarts, state, createdMs } = source.pod;
  const path = isPrevious && restarts > 0 ? `${source.path}&previous` : source.path;
  return (
    <>
      <div class="heading">
        <h2>Logs</h2>
        {restarts > 0 && (
          <label>
            <input type="checkbox" checked={isPrevious} onChange={() => setPrevious(!isPrevious)} /> Previous run
          </label>
        )}
        <select
          aria-label="Source of the logs"
          value={source.path}
          onChange={(event) => choose(event.currentTarget.value)}
        >
          {sources.map((one) => (
            <option key={one.path} value={one.path}>
              {one.title}
            </option>
          ))}
        </select>
      </div>
      <Output key={path} path={path} run={`${createdMs} ${restarts} ${state}`} />
    </>
  );
}
