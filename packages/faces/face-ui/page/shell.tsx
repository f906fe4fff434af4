import { useEffect, useRef } from "preact/hooks";
import type { ClusterTables, RowState } from "../src/protocol.ts";
import { Apps } from "./apps.tsx";
import { logOut } from "./client.ts";
import { linkTo } from "./format.ts";
import { useBrowserValue, useTables } from "./hooks.ts";
import { Incidents } from "./incidents.tsx";
import { MachineDetails, Machines } from "./machines.tsx";
import { ClusterNotices, OutageNotice } from "./notices.tsx";
import { type ClusterProps, Notice, State } from "./parts.tsx";
import { ProgramDetails, Programs } from "./programs.tsx";
import { Addresses, Volumes } from "./resources.tsx";
import { toggleTheme } from "./theme.ts";

const sections = [
  { name: "machines", title: "Machines", needsMachines: true, List: Machines, Details: MachineDetails },
  { name: "incidents", title: "What happened", needsMachines: true, List: Incidents },
  { name: "programs", title: "Programs", List: Programs, Details: ProgramDetails },
  { name: "apps", title: "Apps", List: Apps },
  { name: "volumes", title: "Volumes", List: Volumes },
  { name: "addresses", title: "Addresses", List: Addresses },
];

function freshness(props: ClusterProps | undefined, isCut: boolean): RowState {
  if (isCut) return { state: "Disconnected", tone: "bad" };
  if (props === undefined) return { state: "Connecting", tone: "idle" };
  return props.summary.stale ? { state: "Stale", tone: "warning" } : { state: "Live", tone: "good" };
}

/** The page of a user who is logged in. `refusal` says why a later login has failed. */
export function Shell({ refusal }: { readonly refusal: string }) {
  const { tables: cluster, outage } = useTables<ClusterTables>("cluster");
  const summary = cluster?.summary[0];
  const props = cluster && summary && { cluster, summary };
  const hash = useBrowserValue(() => location.hash, "hashchange");
  const [path, query] = hash.split("?");
  const id = new URLSearchParams(query).get("id");
  const offered = sections.filter(({ needsMachines }) => summary && (summary.maySeeMachines || !needsMachines));
  const section = offered.find(({ name }) => linkTo(name) === path) ?? offered[0];
  const main = useRef<HTMLElement>(null);
  useEffect(() => void (document.title = section ? `${section.title} · Revoada` : "Revoada"), [section]);
  useEffect(() => {
    scrollTo(0, 0);
    // The link that had the focus is gone.
    if (id !== null) main.current?.focus({ preventScroll: true });
  }, [hash]);
  return (
    <>
      <header class="top">
        <span class="brand">Revoada</span>
        <nav aria-label="Sections">
          {offered.map((one) => (
            <a key={one.name} href={linkTo(one.name)} aria-current={one === section && "page"}>
              {one.title}
            </a>
          ))}
        </nav>
        <div class="account">
          <span role="status">
            <State of={freshness(props, outage !== undefined)} />
          </span>
          {summary && (
            <span class="muted who">
              {summary.user} on {summary.node}
            </span>
          )}
          <button class="theme" aria-label="Switch between light and dark" onClick={toggleTheme} />
          <button onClick={logOut}>Log out</button>
        </div>
      </header>
      <main ref={main} tabIndex={-1}>
        {refusal && summary && (
          <Notice tone="warning" title={`${refusal} You are still logged in as ${summary.user}.`} />
        )}
        {outage ? <OutageNotice outage={outage} cluster={cluster} /> : props && <ClusterNotices {...props} />}
        {props && section && (
          <div key={hash} class={outage ? "content frozen" : "content"}>
            {id !== null && section.Details ? <section.Details {...props} id={id} /> : <section.List {...props} />}
          </div>
        )}
      </main>
    </>
  );
}
