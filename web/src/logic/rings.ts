// The clusters that channels join, and their places in a drawing.
import type { Channel } from "../data/types";

export interface Ring {
    /** In the direction of the channels, so that a ring is drawn as one. */
    clusters: string[];
    channels: Channel[];
}

export function ringsOf(channels: Channel[]): Ring[] {
    const seen = new Set<string>();
    const walk = (name: string): string[] => {
        if (seen.has(name)) return [];
        seen.add(name);
        const readers = channels.filter((c) => c.from === name).map((c) => c.to);
        const sources = channels.filter((c) => c.to === name).map((c) => c.from);
        return [name, ...[...readers, ...sources].flatMap(walk)];
    };
    return channels
        .map((c) => c.from)
        .sort()
        .map(walk)
        .filter((clusters) => clusters.length > 0)
        .map((clusters) => ({ clusters, channels: channels.filter((c) => clusters.includes(c.from)) }));
}

export const NODE_RADIUS = 40;
/** Between a cluster and the ends of its arrows. */
const GAP = NODE_RADIUS + 7;

export class Circle {
    readonly radius: number;

    constructor(private n: number) {
        this.radius = Math.max(105, 24 * n);
    }

    private angle(place: number): number {
        return (2 * Math.PI * place) / this.n - (this.n === 2 ? Math.PI : Math.PI / 2);
    }

    private at(angle: number): [number, number] {
        return [this.radius * Math.cos(angle), this.radius * Math.sin(angle)];
    }

    centre(place: number): [number, number] {
        return this.at(this.angle(place));
    }

    /** An SVG path: along the circle to the next cluster, else across it, a little to the right of its opposite. */
    arrow(from: number, to: number): string {
        const r = this.radius;
        if ((from + 1) % this.n === to) {
            const gap = 2 * Math.asin(GAP / (2 * r));
            return `M${this.at(this.angle(from) + gap)}A${r},${r} 0 0 1 ${this.at(this.angle(to) - gap)}`;
        }
        const [[x1, y1], [x2, y2]] = [this.centre(from), this.centre(to)];
        const length = Math.hypot(x2 - x1, y2 - y1);
        const [dx, dy] = [(x2 - x1) / length, (y2 - y1) / length];
        const at = (along: number) => [x1 + dx * along - dy * 5, y1 + dy * along + dx * 5];
        return `M${at(GAP)}L${at(length - GAP)}`;
    }
}
