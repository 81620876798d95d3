// SPDX-License-Identifier: Apache-2.0
//
// The notes of protocols over properties. What is counted of an entity is counted by its leader.
#pragma once

#include "core/api/note.h"

namespace parley::properties_notes {

inline constexpr NoteDeclaration round{"properties_round",
                                       "A round of an entity that this node leads was folded.",
                                       "entity contributors"};
inline constexpr NoteDeclaration refused{
    "properties_refused", "A fold was not taken over, because an aggregate would have gone back.",
    "entity protocol"};
inline constexpr NoteDeclaration update_refused{
    "properties_update_refused",
    "A rule with [mono], which the detail names, did not take a value back.", "protocol"};
inline constexpr NoteDeclaration malformed{
    "properties_malformed", "What a member said was no contribution or announcement.",
    "entity round"};
inline constexpr NoteDeclaration outdated{
    "properties_outdated", "A token of another epoch had no effect.", "entity round"};
inline constexpr NoteDeclaration late{
    "properties_late", "A token that came late or again had no effect.", "entity round"};
inline constexpr NoteDeclaration cut{
    "properties_cut", "What this node had to say did not fit into a token: its sets were cut.",
    "entity round"};
inline constexpr NoteDeclaration leads{
    "properties_leads", "This node leads an entity that it did not lead before.", "entity epoch"};
inline constexpr NoteDeclaration restored{
    "properties_restored", "A new leader goes on from what was announced in an epoch; 0: never.",
    "entity epoch"};
inline constexpr NoteDeclaration promoted{
    "properties_promoted", "A candidate has caught up and is a full member.", "entity member"};

inline constexpr NoteDeclaration waits{
    "properties_waits",
    "An entity stands still for a round, so that a candidate that does not catch up may do so.",
    "entity rounds"};
inline constexpr NoteDeclaration configured{
    "properties_configured",
    "This node takes part in so many entities from now on; the "
    "epoch is that of the smallest.",
    "map entities epoch"};
inline constexpr NoteDeclaration suspected{
    "properties_suspected", "A neighbour was silent for too long, and the Oracle was told.",
    "node ticks"};
inline constexpr NoteDeclaration removed{
    "properties_removed", "The Oracle took this node for dead; it joins again.", "map"};
inline constexpr NoteDeclaration anew{
    "properties_anew",
    "This node knew a root that was lost, and the others went on without it: it begins anew.",
    "map"};
inline constexpr NoteDeclaration silent{
    "properties_silent", "No answer of the Oracle came for a lease: this node says nothing.",
    "map"};
inline constexpr NoteDeclaration forgotten{
    "properties_forgotten", "The Oracle knows earlier maps only than this node: its data was lost.",
    "map"};
inline constexpr NoteDeclaration not_admitted{
    "properties_not_admitted",
    "The hierarchy runs other protocols (1), has other tokens (2), is larger or smaller (3) or has "
    "other capabilities (4) than this node.",
    "map misfit"};
inline constexpr NoteDeclaration stranger{
    "properties_stranger",
    "A token had no effect: an Oracle would not have admitted its sender with this node.", "node"};
inline constexpr NoteDeclaration stuck{
    "properties_stuck", "No round of an entity that this node leads has ended for long.",
    "entity periods"};
inline constexpr NoteDeclaration lags{
    "properties_lags",
    "This node, or an entity that it leads, follows for long and does not catch up.",
    "entity protocol heartbeats"};
inline constexpr NoteDeclaration stays_out{
    "properties_stays_out",
    "Without an Oracle nobody can come back: this node forgot what the others count on."};
inline constexpr NoteDeclaration input_refused{
    "properties_input_refused", "An input that no protocol declares, or a malformed one.", "input"};

inline constexpr NoteDeclaration asked{
    "properties_asked", "The component was asked for a decision: 1 is yes.", "output answer"};

inline constexpr NoteDeclaration detour{
    "properties_detour", "The link to a peer is broken, and another node relays the messages.",
    "node relay"};
inline constexpr NoteDeclaration detour_ended{
    "properties_detour_ended", "The link to a peer works again, and needs no relay.", "node"};
inline constexpr NoteDeclaration cut_off{
    "properties_cut_off",
    "This node was excluded and cannot reach a neighbour on any route, so it waits to rejoin.",
    "node"};
inline constexpr NoteDeclaration state_lost{
    "properties_state_lost",
    "The hierarchy lost its last full member and restarted from what its candidates know.",
    "generation"};
inline constexpr NoteDeclaration group_lost{
    "properties_group_lost", "A group below the root lost its last full member.", "entity"};

inline constexpr const NoteDeclaration* all[] = {
    &round,     &refused,      &malformed, &outdated,   &late,          &leads,
    &restored,  &promoted,     &waits,     &configured, &suspected,     &removed,
    &silent,    &not_admitted, &lags,      &stays_out,  &input_refused, &asked,
    &forgotten, &anew,         &cut,       &stranger,   &stuck,         &update_refused,
    &detour,    &detour_ended, &cut_off,   &state_lost, &group_lost,
};

}  // namespace parley::properties_notes
