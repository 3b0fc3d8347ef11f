//! Recorded numbers as an HTML table.

use crate::data::{Cell, Column, Measured, Plot, Table, Unit};
use crate::figure::{escape, with_code};
use crate::language::{Language, fill};

/// Renders a recorded table with an optional caption. A table that was measured on a real machine also shows
/// its origin.
pub fn table(name: &str, table: &Table, caption: Option<&str>, language: &dyn Language) -> String {
    let mut caption = caption.map(with_code).unwrap_or_default();
    if let Some(measured) = &table.measured {
        let gap = if caption.is_empty() { "" } else { " " };
        let Measured { command, with, machine, date } = measured;
        let english = "Measured, not simulated: `{command}` with {with}, {machine}, {date}. On your machine it will differ.";
        let values = [("command", &**command), ("with", with), ("machine", machine), ("date", date)];
        let origin = with_code(&fill(&language.text(english, "Below a table."), &values));
        caption = format!("{caption}{gap}<span class=\"measured\">{origin}</span>");
    }
    let below = match caption.is_empty() {
        true => String::new(),
        false => format!("\n<figcaption>{caption}</figcaption>"),
    };
    let label = escape(&table.title);
    let rows = html(&table.columns, &table.rows, &label);
    let id = name.replace('/', "-");
    format!("<figure class=\"run data\" id=\"table-{id}\">\n{rows}{below}\n</figure>")
}

/// Renders the numbers of a plot as a table.
pub fn of_plot(plot: &Plot, language: &dyn Language) -> String {
    let mut columns = vec![Column { name: plot.x.name.clone(), unit: plot.x.unit }];
    columns.extend(plot.series.iter().map(|series| Column { name: series.name.clone(), unit: plot.y.unit }));
    let mut xs: Vec<f64> =
        plot.series.iter().flat_map(|series| &series.points).map(|point| point.0).collect();
    xs.sort_by(f64::total_cmp);
    xs.dedup();
    let rows: Vec<Vec<Cell>> = xs
        .into_iter()
        .map(|x| {
            let first = match plot.has_bars() {
                true => Cell::Text(plot.categories[x as usize].clone()),
                false => Cell::Number(x),
            };
            let value = |points: &[(f64, f64)]| {
                // A step plot has two points with the same x. Use the later one.
                let found = points.iter().rev().find(|point| point.0 == x);
                found.map_or(Cell::Text(String::new()), |point| Cell::Number(point.1))
            };
            std::iter::once(first).chain(plot.series.iter().map(|series| value(&series.points))).collect()
        })
        .collect();
    let label = language.text("{title}: the numbers", "Names the table below a plot for a screen reader.");
    html(&columns, &rows, &escape(&fill(&label, &[("title", &plot.title)])))
}

/// Renders a table that scrolls on a narrow page, like mdBook's own tables.
fn html(columns: &[Column], rows: &[Vec<Cell>], label: &str) -> String {
    let is_number = |index: usize| rows.iter().any(|row| matches!(row[index], Cell::Number(_)));
    let class = |index: usize| if is_number(index) { " class=\"number\"" } else { "" };
    let th = |(index, column): (usize, &Column)| {
        format!("<th scope=\"col\"{}>{}</th>", class(index), with_code(&column.name))
    };
    let td = |(index, cell): (usize, &Cell)| {
        format!("<td{}>{}</td>", class(index), show(cell, columns[index].unit))
    };
    let tr = |row: &Vec<Cell>| {
        format!("<tr>{}</tr>", row.iter().take(columns.len()).enumerate().map(td).collect::<String>())
    };
    let head: String = columns.iter().enumerate().map(th).collect();
    let body: Vec<String> = rows.iter().map(tr).collect();
    format!(
        "<div class=\"table-wrapper\" tabindex=\"0\" role=\"group\" aria-label=\"{label}\"><table>\n\
         <thead><tr>{head}</tr></thead>\n<tbody>\n{}\n</tbody></table></div>",
        body.join("\n")
    )
}

fn show(cell: &Cell, unit: Unit) -> String {
    match cell {
        Cell::Number(number) => unit.show(*number),
        Cell::Text(text) => with_code(text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::{Axis, Shape};
    use crate::language::English;

    #[test]
    fn cells_are_formatted_with_units_and_inline_code() {
        let data = Table::new("sizes", &[("what", Unit::Number), ("size", Unit::Bytes)])
            .row(["`SET` < x".into(), 2048_u64.into()]);
        let html = table("sizes", &data, Some("All `sizes`."), &English);
        assert!(html.contains("<td><code>SET</code> &lt; x</td><td class=\"number\">2 KiB</td>"), "{html}");
        assert!(html.contains("<figcaption>All <code>sizes</code>.</figcaption>"), "{html}");
        assert!(!html.contains("Measured") && !html.contains("\n\n"));
    }

    #[test]
    fn a_measured_table_shows_how_it_was_measured() {
        let mut data = Table::new("times", &[("n", Unit::Millis)]).row([1_u64.into()]);
        let [command, machine, with, date] =
            ["bench <x>", "2 cores", "Redis 7", "2026-11-22"].map(String::from);
        data.measured = Some(Measured { command, machine, with, date });
        let html = table("measured/times", &data, None, &English);
        assert!(
            html.contains("Measured, not simulated: <code>bench &lt;x&gt;</code> with Redis 7, 2 cores"),
            "{html}"
        );
        assert!(html.contains("id=\"table-measured-times\""), "{html}");
    }

    #[test]
    fn points_with_the_same_x_share_a_row() {
        let axis = |name| Axis::new(name, Unit::Number);
        let plot = Plot::new("p", Shape::Lines, axis("x"), axis("y"))
            .series("a", [(1.0, 10.0), (2.0, 20.0)])
            .series("b", [(2.0, 5.0)]);
        let html = of_plot(&plot, &English);
        let cells = |texts: [&str; 3]| texts.map(|text| format!("<td class=\"number\">{text}</td>")).concat();
        assert!(html.contains(&cells(["1", "10", ""])) && html.contains(&cells(["2", "20", "5"])), "{html}");
    }
}
