import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { ClusterTables, RowState, Labels, Row, Summary, Tone } from "../src/protocol.ts";
import { linkTo } from "./format.ts";

const pageRows = 100;

export interface ClusterProps {
  readonly cluster: ClusterTables;
  readonly summary: Summary;
}

interface Parent {
  readonly children?: ComponentChildren;
}

export function State({ of: { state, tone } }: { readonly of: RowState }) {
  return <span class={`state ${tone}`}>{state}</span>;
}

/** Sets off the command that ends a message, so that one click selects it. */
export function Advice({ text }: { readonly text: string }) {
  const [, before, command] = /^(.*\brun: )(revoada .*?)\.?$/.exec(text) ?? [];
  return command === undefined ? (
    <>{text}</>
  ) : (
    <>
      {before}
      <code class="command">{command}</code>
    </>
  );
}

export function Why({ text }: { readonly text: string | undefined }) {
  return text ? (
    <p class="why">
      <Advice text={text} />
    </p>
  ) : null;
}

export function Empty({ children }: Parent) {
  return <p class="empty">{children}</p>;
}

export function Notice({ tone, title, children }: Parent & { readonly tone: Tone; readonly title: string }) {
  return (
    <div class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <strong>
        <Advice text={title} />
      </strong>
      {children}
    </div>
  );
}

export function Heading({ title, children }: Parent & { readonly title: string }) {
  return (
    <div class="heading">
      <h1>{title}</h1>
      {children}
    </div>
  );
}

export function Filter({
  label,
  value,
  onChange,
}: {
  readonly label: string;
  readonly value: string;
  readonly onChange: (text: string) => void;
}) {
  return (
    <input
      type="search"
      aria-label={label}
      aria-keyshortcuts="/"
      placeholder={label}
      value={value}
      onInput={(event) => onChange(event.currentTarget.value)}
    />
  );
}

export function MachineLink({ name, summary }: { readonly name: string | undefined; readonly summary: Summary }) {
  return name && summary.maySeeMachines ? (
    <a class="name" href={linkTo("machines", name)}>
      {name}
    </a>
  ) : (
    <>{name}</>
  );
}

export function LabelList({ labels }: { readonly labels: Labels }) {
  return (
    <ul class="chips labels" aria-label="Labels">
      {Object.entries(labels).map(([key, value]) => (
        <li key={key} class="chip">
          {key}={value}
        </li>
      ))}
    </ul>
  );
}

/** Leaves out facts without a value. */
export function Facts({ of }: { readonly of: Readonly<Record<string, ComponentChildren>> }) {
  return (
    <dl class="facts panel">
      {Object.entries(of)
        .filter(([, value]) => value !== undefined && value !== "")
        .map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

/** The first items of a long list, and a button for more. */
export function usePaged<Item>(items: readonly Item[], step: number): readonly [readonly Item[], ComponentChildren] {
  const [limit, setLimit] = useState(step);
  const more = (
    <button class="more" onClick={() => setLimit(limit + step)}>
      Show more ({items.length - limit} left)
    </button>
  );
  return [items.slice(0, limit), items.length > limit && more];
}

interface TableProps<Item> {
  readonly rows: readonly Item[];
  readonly columns: Readonly<Record<string, (row: Item) => ComponentChildren>>;
  readonly empty: string;
  readonly step?: number;
}

/** On a narrow screen, each row becomes a card. */
export function Table<Item extends Row>({ rows, columns, empty, step = pageRows }: TableProps<Item>) {
  const [shown, more] = usePaged(rows, step);
  if (rows.length === 0) return <Empty>{empty}</Empty>;
  return (
    <div class="panel">
      <table>
        <thead>
          <tr>
            {Object.keys(columns).map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {shown.map((row) => (
            <tr key={row.id}>
              {Object.entries(columns).map(([name, cell]) => (
                <td key={name} data-label={name}>
                  {cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {more}
    </div>
  );
}
