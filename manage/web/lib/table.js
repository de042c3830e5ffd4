// Tables. The node filters, sorts and pages long lists, so the browser never has more than one page of them.
import m from "mithril";
import { remember, segments, setting } from "./address.js";
import { ApiError, get } from "./api.js";
import { count } from "./format.js";
import { stringify } from "./json.js";
import { refresh } from "./state.js";
import { scrolling } from "./widgets.js";

const PAGE_SIZE = 50;

/** @template Row @param {Column<Row>[]} columns @param {Row[]} rows @param {(column: Column<Row>) => View} heading */
export function table(columns, rows, heading = (column) => column.title) {
  /** @param {Column<Row>} column */
  const style = (column) => ({ class: `${column.numeric ? "numeric" : ""} ${column.optional ? "optional" : ""}` });
  /** @param {Column<Row>} column */
  const head = (column) => m("th[scope=col]", style(column), column.heading?.() ?? (column.title ? heading(column) : m("span.unseen", "Actions")));
  if (rows.length === 0) return m("p.muted", "None.");
  return scrolling(m("table",
    m("thead", m("tr", columns.map(head))),
    m("tbody", rows.map((row) => m("tr", columns.map((column) => m("td", style(column), column.cell(row))))))));
}

/** What the user has chosen for a table. Filter, order and page are in the address; the columns are stored in the browser. */
class TableSettings {
  /** @param {string} id unique on its page; empty for the page's main table @param {() => void} onChange */
  constructor(id, onChange) {
    this.prefix = id && `${id}.`;
    this.onChange = onChange;
    this.columnsKey = `warren.columns.${segments()[0]}.${id}`;
    /** @type {Record<string, boolean>} whether a column is shown, by title */
    this.chosen = JSON.parse(localStorage.getItem(this.columnsKey) ?? "{}");
    this.values = Object.fromEntries(["filter", "regex", "sort", "reverse", "page"].map((key) => [key, setting(this.prefix + key)]));
  }

  get page() {
    return Math.max(1, parseInt(this.values.page) || 1);
  }

  /**
   * Returns to the first page, unless another one is given.
   * @param {Fields} values
   */
  change(values) {
    Object.assign(this.values, { page: "" }, values);
    remember(Object.fromEntries(Object.entries(this.values).map(([key, value]) => [this.prefix + key, value])));
    this.onChange();
  }

  /** @template Row @param {Column<Row>} column */
  isShown(column) {
    return this.chosen[column.title] ?? !column.hidden;
  }

  /** @template Row @param {Column<Row>[]} columns those without a title, and the first with one, are always shown */
  chooser(columns) {
    return m("details.chooser", m("summary", "Columns"), m(".card", columns.filter((column) => column.title).slice(1).map((column) => {
      const onchange = () => {
        this.chosen[column.title] = !this.isShown(column);
        localStorage.setItem(this.columnsKey, JSON.stringify(this.chosen));
      };
      return m("label.check", m("input[type=checkbox]", { checked: this.isShown(column), onchange }), column.title);
    })));
  }

  /** @template Row @param {Column<Row>[]} columns @param {number} rows that pass the filter @param {View} [more] */
  controls(columns, rows, more) {
    const { page } = this;
    const pages = Math.max(1, Math.ceil(rows / PAGE_SIZE));
    const oninput = (/** @type {{target: HTMLInputElement}} */ event) => this.change({ filter: event.target.value });
    return m(".toolbar",
      m("input[type=search]", { placeholder: "Filter (press /)", "aria-label": "Filter", value: this.values.filter, oninput }), more,
      m("span.muted.grow", `${count(rows)} ${rows === 1 ? "item" : "items"}`),
      pages > 1 && [
        m("button", { disabled: page <= 1, onclick: () => this.change({ page: `${page - 1}` }) }, "Previous"),
        m("span", `Page ${count(page)} of ${count(pages)}`),
        m("button", { disabled: page >= pages, onclick: () => this.change({ page: `${page + 1}` }) }, "Next"),
      ],
      this.chooser(columns));
  }

  /** @template Row @param {Column<Row>[]} columns @param {Row[]} rows of one page */
  rowsView(columns, rows) {
    // A column that the user has chosen is shown on a narrow screen, too.
    const shown = columns.filter((column) => this.isShown(column)).map((column) => ({ ...column, optional: column.optional && !this.chosen[column.title] }));
    return table(shown, rows, ({ title, sort, numeric, descending = numeric }) => {
      if (!sort) return title;
      const isSorted = this.values.sort === sort;
      const onclick = () => this.change({ sort, reverse: (isSorted ? !this.values.reverse : descending) ? "true" : "" });
      return m("button.plain", { onclick }, title, isSorted && (this.values.reverse ? " ↓" : " ↑"));
    });
  }
}

/**
 * A list that the node pages.
 * @template Row
 */
export class RemoteTable extends TableSettings {
  /** @type {Paged<Row>} */ result = { items: [], page_count: 0, filtered_count: 0, total_count: 0 };

  /** @param {Column<Row>[]} columns */
  constructor(columns) {
    super("", refresh);
    this.columns = columns;
  }

  /**
   * @param {string} target
   * @param {(rows: Row[], query: string) => Promise<Row[]>} [arrange] may change the rows; equal queries ask for the same page
   * @returns {Promise<void>}
   */
  async load(target, arrange) {
    const { filter, regex, sort, reverse } = this.values;
    const order = sort ? { sort, sort_reverse: Boolean(reverse) } : null;
    const query = { page: this.page, page_size: PAGE_SIZE, name: filter, use_regex: Boolean(regex), ...order };
    try {
      /** @type {Paged<Row>} */ const result = await get(target, query);
      this.result = { ...result, items: arrange ? await arrange(result.items, stringify([target, query])) : result.items };
    } catch (error) {
      // Settings from an address may be invalid. The user corrects them with the controls of this table.
      if (error instanceof ApiError && error.status === 400 && error.kind !== "page_out_of_range") return void (this.refusal = error.message);
      if (!(error instanceof ApiError) || error.kind !== "page_out_of_range" || this.page === 1) throw error;
      this.values.page = "";
      return this.load(target, arrange);
    }
    this.refusal = "";
  }

  view() {
    const onchange = () => this.change({ regex: this.values.regex ? "" : "true" });
    const regex = m("label.check", m("input[type=checkbox]", { checked: Boolean(this.values.regex), onchange }), "Regex");
    return [
      this.controls(this.columns, this.result.filtered_count, regex),
      this.refusal && m("p.hint.warning[role=alert]", this.refusal),
      this.rowsView(this.columns, this.result.items),
    ];
  }
}

/** @param {any} row @param {string} field with dots between the levels */
const valueAt = (row, field) => field.split(".").reduce((value, key) => value?.[key], row) ?? 0;

/** A list that the API only has as a whole. The filter searches all values. A short list has controls only if it is a page's main table. */
export class LocalTable extends TableSettings {
  /** @param {string} id */
  constructor(id) {
    super(id, () => {});
  }

  /** @template Row @param {Column<Row>[]} columns @param {Row[]} all */
  view(columns, all) {
    const { filter, sort, reverse } = this.values;
    const wanted = stringify(filter).slice(1, -1).toLowerCase();
    const rows = all.filter((row) => !wanted || stringify(row).replace(/"\w+":/g, "").toLowerCase().includes(wanted));
    const order = (/** @type {string | number} */ one, /** @type {string | number} */ other) => Number(one > other) - Number(one < other);
    if (sort) rows.sort((one, other) => order(valueAt(one, sort), valueAt(other, sort)) * (reverse ? -1 : 1));
    if ((this.page - 1) * PAGE_SIZE >= rows.length) this.values.page = "";
    const hasControls = this.prefix === "" || all.length > 10 || wanted !== "" || Object.values(this.chosen).includes(false);
    return [
      hasControls && this.controls(columns, rows.length),
      this.rowsView(columns, rows.slice((this.page - 1) * PAGE_SIZE, this.page * PAGE_SIZE)),
    ];
  }
}
