// Command celoracle evaluates device selectors with Kubernetes' own CEL environment.
//
// It reads {"devices": [{"driver", "device"}], "expressions": [...]} from standard input and writes one answer for
// each expression: a compile error, or one result for each device, which is a boolean or the text of an error.
package main

import (
	"context"
	"encoding/json"
	"log"
	"os"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/dynamic-resource-allocation/cel"
)

type request struct {
	Devices []struct {
		Driver string             `json:"driver"`
		Device resourceapi.Device `json:"device"`
	} `json:"devices"`
	Expressions []string `json:"expressions"`
}

type answer struct {
	CompileError string `json:"compileError,omitempty"`
	// TooExpensive says that the API server would refuse the expression for its estimated cost.
	TooExpensive bool  `json:"tooExpensive,omitempty"`
	Results      []any `json:"results,omitempty"`
}

func evaluate(expression string, input request) answer {
	compiled := cel.GetCompiler(cel.Features{EnableConsumableCapacity: true}).CompileCELExpression(expression, cel.Options{})
	if compiled.Error != nil {
		return answer{CompileError: compiled.Error.Detail}
	}
	output := answer{TooExpensive: compiled.MaxCost > resourceapi.CELSelectorExpressionMaxCost}
	for _, each := range input.Devices {
		matches, _, err := compiled.DeviceMatches(context.Background(), cel.Device{
			Driver:                   each.Driver,
			AllowMultipleAllocations: each.Device.AllowMultipleAllocations,
			Attributes:               each.Device.Attributes,
			Capacity:                 each.Device.Capacity,
		})
		if err != nil {
			output.Results = append(output.Results, cel.EnhanceRuntimeError(err).Error())
		} else {
			output.Results = append(output.Results, matches)
		}
	}
	return output
}

func main() {
	var input request
	if err := json.NewDecoder(os.Stdin).Decode(&input); err != nil {
		log.Fatalf("read the request: %v", err)
	}
	answers := make([]answer, 0, len(input.Expressions))
	for _, expression := range input.Expressions {
		answers = append(answers, evaluate(expression, input))
	}
	if err := json.NewEncoder(os.Stdout).Encode(answers); err != nil {
		log.Fatalf("write the answers: %v", err)
	}
}
