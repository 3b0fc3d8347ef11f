//! Bar charts. Bars are horizontal, and each category's name has its own row above them, so names can be
//! long.

use super::scale::Scale;
use super::{Canvas, ROW, WIDTH, width};
use crate::data::{Plot, Series, Shape};

/// Thickness of a bar.
const BAR: f64 = 15.0;
/// The space between categories.
const GAP: f64 = 8.0;

pub(super) fn draw(canvas: &mut Canvas, plot: &Plot) {
    let values = |category: usize| {
        let value = move |series: &Series| Some(series.points.iter().find(|(x, _)| *x == category as f64)?.1);
        plot.series.iter().map(value)
    };
    let sum = |category: usize| values(category).flatten().sum::<f64>();
    let longest = |category: usize| values(category).flatten().fold(0.0, f64::max);
    let categories = 0..plot.categories.len();
    let ends: Vec<f64> = match plot.shape {
        Shape::Stacked => categories.clone().map(sum).collect(),
        _ => categories.clone().map(longest).collect(),
    };
    // Reserve space for the number after the longest bar.
    let written =
        plot.series.iter().flat_map(|series| &series.points).map(|point| point.1).chain(ends.clone());
    let margin = written.map(|value| width(&plot.y.unit.show(value))).fold(0.0, f64::max) + 12.0;
    let scale = Scale::new(&plot.y, ends.iter().copied().chain([0.0]), 4, true).between(1.0, WIDTH - margin);

    // Writes the value after the end of a bar, and moves to the next row.
    let label = |canvas: &mut Canvas, end: f64, value: f64| {
        canvas.text("plot-value", "start", end + 6.0, canvas.y + 12.0, &plot.y.unit.show(value), 0.8);
        canvas.y += BAR;
    };
    let (top, first_bar) = (canvas.y, canvas.shapes.len());
    for category in categories {
        canvas.y += ROW;
        canvas.text("plot-category", "start", 0.0, canvas.y - 3.0, &plot.categories[category], 1.0);
        let mut from = 0.0;
        for (index, value) in values(category).enumerate() {
            let Some(value) = value else { continue };
            let (left, right) = (scale.at(from), scale.at(from + value));
            canvas.begin(plot, index);
            canvas.bar(index, (left, canvas.y + 1.0), ((right - left).max(0.5), BAR - 2.0));
            canvas.end();
            if plot.shape == Shape::Stacked {
                from += value;
            } else {
                label(canvas, right, value);
            }
        }
        if plot.shape == Shape::Stacked {
            label(canvas, scale.at(from), from);
        }
        canvas.y += GAP;
    }
    // The grid belongs behind the bars.
    let bars = canvas.shapes.split_off(first_bar);
    let bottom = canvas.y;
    canvas.columns(&scale, plot.y.unit, top + 4.0, bottom);
    canvas.line("plot-axis", (1.0, top + 4.0), (1.0, bottom), "stroke-opacity=\"0.6\" ");
    canvas.shapes.push_str(&bars);
    canvas.y += 16.0 + ROW;
    canvas.text("plot-axis-name", "end", WIDTH, canvas.y, &plot.y.name, 0.8);
    canvas.y += 8.0;
}
